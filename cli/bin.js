#!/usr/bin/env node
// The package's `bin`. A checkout runs the sources, so that it needs no build and never runs a stale one. An installed
// package has only the compiled files.
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

const inPackage = (path) => fileURLToPath(new URL(`../${path}`, import.meta.url));

const IS_CHECKOUT = existsSync(inPackage("cli/main.ts"));
const { engines } = JSON.parse(readFileSync(inPackage("package.json"), "utf8"));
const OLDEST_NODE = Number(engines.node.replace(">=", ""));

function fail(message) {
  console.error(`error: ${message}`);
  process.exit(2);
}

async function load() {
  if (!IS_CHECKOUT) return import("../dist/cli/main.js");
  await import("../components/engine/compileCache.js");
  return import("./main.ts");
}

// This comes first, because an old Node.js may not even be able to parse the tool.
if (Number.parseInt(process.versions.node, 10) < OLDEST_NODE)
  fail(
    `etcd-on-gce needs Node.js ${OLDEST_NODE} or later, but this is ${process.versions.node}. Install a newer one: https://nodejs.org/en/download`,
  );

const tool = await load().catch((error) => {
  if (!error.code?.endsWith("MODULE_NOT_FOUND")) throw error;
  fail(
    `${error.message.split(/\n| imported from /)[0]}; run \`${IS_CHECKOUT ? "npm ci" : "npm install"}\` first`,
  );
});
void tool.start();
