// Ends the process if Node.js is too old. Load this first, because an old Node.js may not even parse our other files.
import { readFileSync } from "node:fs";

const { engines } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
const OLDEST_NODE = Number(engines.node.replace(">=", ""));

if (Number.parseInt(process.versions.node, 10) < OLDEST_NODE) {
  console.error(
    `error: etcd-on-gce needs Node.js ${OLDEST_NODE} or later, but this is ${process.versions.node}. Install a newer one: https://nodejs.org/en/download`,
  );
  process.exit(2);
}
