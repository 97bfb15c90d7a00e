import { out, runTool } from "../scripts/commandLine";
import { exportStack } from "../ssh/exportStack";
import { runVerify } from "./cli";
import { observe } from "./observe";

void runTool("verify", 2, (args) => runVerify(args, { exportStack, observe, out }));
