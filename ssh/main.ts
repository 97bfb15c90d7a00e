import { spawn } from "node:child_process";
import { once } from "node:events";
import { withSsh } from "../components/ssh/client";
import { readStackExport } from "../core/stackExport";
import { runTool } from "../scripts/commandLine";
import { accessOf } from "./access";
import { parseRequest } from "./cli";
import { exportStack } from "./exportStack";

// Ends as the command on the controller has; with 255 when ssh itself has failed.
void runTool("ssh", 2, ([tool = "", ...args]) => {
  const { stack, controller, isInside, command } = parseRequest(tool, args);
  const access = accessOf(readStackExport(exportStack(stack)), controller, isInside);
  return withSsh(access, command === undefined ? [] : [command], async ([program = "", ...words]) => {
    // The terminal sends Ctrl-C to ssh as well, which passes it on or ends; the key goes after that.
    process.on("SIGINT", () => undefined);
    const [code] = await once(spawn(program, words, { stdio: "inherit" }), "close");
    return code ?? 255;
  });
});
