#!/usr/bin/env node
// The package's `bin`. A checkout runs the sources, so that it needs no build and never runs a stale one. An installed
// package has only the compiled files.
import "./requireNode.js";
import { existsSync } from "node:fs";

const IS_CHECKOUT = existsSync(new URL("main.ts", import.meta.url));

async function load() {
  if (!IS_CHECKOUT) return import("../dist/cli/main.js");
  await import("../components/engine/compileCache.js");
  return import("./main.ts");
}

const tool = await load().catch((error) => {
  if (!error.code?.endsWith("MODULE_NOT_FOUND")) throw error;
  const [cause] = error.message.split(/\n| imported from /);
  console.error(`error: ${cause}; run \`${IS_CHECKOUT ? "npm ci" : "npm install"}\` first`);
  process.exit(2);
});
void tool.start();
