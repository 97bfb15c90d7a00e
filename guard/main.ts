import { readFileSync } from "node:fs";
import { err, out, runTool } from "../scripts/commandLine";
import { runGuard } from "./cli";

const read = (file: string) => readFileSync(file === "-" ? 0 : file, "utf8");
void runTool("preview guard", 2, (args) => runGuard(args, { read, out, err }));
