// `npm run new -- DIR` writes a team's own repository from this one, or upgrades one that it has written before.

import { resolve } from "node:path";
import { ROOT } from "./newRepository/files.ts";
import { pack } from "./newRepository/pack.ts";
import { writeRepository } from "./newRepository/write.ts";

const USAGE = "usage: npm run new -- DIR, such as: npm run new -- ../etcd";

function build(): Buffer {
  console.error("Building the package…");
  return pack(ROOT);
}

try {
  const [dir, ...more] = process.argv.slice(2);
  // A shell leaves a quoted ~ as it is, which would create a folder of that name.
  if (!dir || /^[-~]/.test(dir) || more.length > 0) throw new Error(USAGE);
  // npm runs a script in the clone's root, wherever the command was typed.
  console.log(writeRepository(resolve(process.env.INIT_CWD ?? ".", dir), build));
} catch (error) {
  console.error(`error: ${(error as Error).message}`);
  process.exitCode = 1;
}
