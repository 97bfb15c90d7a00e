#!/usr/bin/env node
// The package's `bin`. A checkout runs the sources, so that it needs no build and never runs a stale one. An installed
// package has only the compiled files.
const { existsSync } = require("node:fs");
const { join } = require("node:path");
const { engines } = require("../package.json");

const IS_CHECKOUT = existsSync(join(__dirname, "main.ts"));
const OLDEST_NODE = Number(engines.node.replace(">=", ""));

function fail(message) {
  console.error(`error: ${message}`);
  process.exit(2);
}

function load() {
  if (!IS_CHECKOUT) return require("../dist/cli/main.js");
  require("tsx/cjs");
  return require("./main.ts");
}

// This comes first, because an old Node.js may not even be able to parse the tool.
if (Number.parseInt(process.versions.node, 10) < OLDEST_NODE)
  fail(
    `etcd-on-gce needs Node.js ${OLDEST_NODE} or later, but this is ${process.versions.node}. Install a newer one: https://nodejs.org/en/download`,
  );

try {
  load().start();
} catch (error) {
  if (error.code !== "MODULE_NOT_FOUND") throw error;
  const install = IS_CHECKOUT ? "npm ci --include=dev" : "npm install";
  fail(`${error.message.split("\n")[0]}; run \`${install}\` first`);
}
