import { spawnSync } from "node:child_process";
import { err, out } from "../scripts/commandLine";
import { nearlyFull } from "../verify/nearlyFull";
import { runPreview } from "./previewCommand";
import { plain } from "./terminal";

const args = process.argv.slice(2);
process.exitCode = runPreview(args, {
  pulumi: (args) => {
    const { stdout, error } = spawnSync("pulumi", args, {
      encoding: "utf8",
      stdio: ["inherit", "pipe", "inherit"],
      maxBuffer: 2 ** 30,
    });
    if (error && !("code" in error && error.code === "ENOENT")) throw error;
    return error ? undefined : stdout;
  },
  out,
  err,
  isColoured: process.stdout.isTTY === true && !process.env.NO_COLOR,
});

// Pulumi asks Google alone, which does not know how full etcd is.
const [, stack] = /(?:^| )(?:-s|--stack)[ =](\S+)/.exec(args.join(" ")) ?? [];
nearlyFull(stack).then((lines) => {
  for (const line of lines) out(`! ${plain(line)}\n`);
});
