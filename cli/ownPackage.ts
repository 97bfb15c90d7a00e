import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";

/** The directory that has this tool's package.json. */
export function packageRoot(): string {
  // A checkout runs the TypeScript sources, and an installed package the compiled files in dist/.
  return resolve(import.meta.dirname, import.meta.filename.endsWith(".ts") ? ".." : "../..");
}

export function packageVersion(): string {
  return JSON.parse(readFileSync(join(packageRoot(), "package.json"), "utf8")).version;
}
