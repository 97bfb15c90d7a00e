import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";

/** A checkout runs the TypeScript sources, and an installed package the compiled files in dist/. */
export function isCheckout(): boolean {
  return import.meta.filename.endsWith(".ts");
}

/** The directory that has this tool's package.json. */
export function packageRoot(): string {
  return resolve(import.meta.dirname, isCheckout() ? ".." : "../..");
}

export function packageVersion(): string {
  return JSON.parse(readFileSync(join(packageRoot(), "package.json"), "utf8")).version;
}
