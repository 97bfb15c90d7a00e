import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseDocument } from "yaml";
import { filledIn, manualBlock } from "../manual/blocks.ts";
import { expectExit, onLaptop, ROOT } from "../soak/harness/laptop.ts";
import { SHIPPED_STACKS, shippedSettings } from "../stacks/index.ts";
import { Lab } from "./harness/lab.ts";
import { allowSshOnlyThroughIap } from "./harness/outsideVpc.ts";
import { sumOf } from "./harness/releasedProgram.ts";

// The README's development cluster: a clone, Pulumi's usual commands and the reader's own backend, without `init`.

const lab = new Lab();
const clone = join(lab.dir, "clone");
const state = join(lab.dir, "own-backend");
const BLOCK = filledIn(manualBlock("plain-pulumi"), { PROJECT: "etcd-lab" });
/** The lab has no browser to log in with, no APIs to enable, and no registry. */
const WITHOUT_INTERNET =
  'gcloud() { [[ "$1 $2" == "auth login" || "$1 $2" == "services enable" ]]; }\nnpm() { :; }';
/** The beginning of the real gcloud's error. */
const NO_LOGIN = `ERROR: (gcloud.auth.print-access-token) You do not currently have an active account selected.
Please run:

  $ gcloud auth login`;

function type(commands: string) {
  return onLaptop(lab, clone, `${WITHOUT_INTERNET}\n${commands}`, {
    PULUMI_BACKEND_URL: `file://${state}`,
    PULUMI_CONFIG_PASSPHRASE: "the reader's own",
    PULUMI_SKIP_CONFIRMATIONS: "true",
  });
}

async function mustType(commands: string): Promise<string> {
  const ran = await type(commands);
  expectExit(ran, 0);
  return ran.all ?? "";
}

/** The lab's endpoints and its build of etcd go into Pulumi.yaml, so that the stack's file has only what the block sets. */
function projectFileForLab(): string {
  const { config } = parse(readFileSync(join(ROOT, "Pulumi.lab.yaml"), "utf8"));
  const project = parseDocument(readFileSync(join(ROOT, "Pulumi.yaml"), "utf8"));
  for (const key of Object.keys(config).filter((each) => /^gcp:(?!project|region|zone)/.test(each)))
    project.setIn(["config", key], { value: config[key] });
  const mirror = {
    etcdDownloadBaseUrl: config["etcd-on-gce:etcdDownloadBaseUrl"],
    ...sumOf(String(shippedSettings("dev").etcdVersion)),
  };
  for (const [name, value] of Object.entries(mirror)) project.setIn(["config", name, "default"], value);
  return String(project);
}

beforeAll(async () => {
  await lab.boot();
  await lab.setTunnels({ startMs: 0 });
  await allowSshOnlyThroughIap(lab, ["10.240.0.10", "10.240.0.11", "10.240.0.12"]);
  for (const name of ["cli", "client", "components", "core", "remote", "index.ts", "package.json"])
    cpSync(join(ROOT, name), join(clone, name), { recursive: true });
  cpSync(join(SHIPPED_STACKS, "Pulumi.dev.yaml"), join(clone, "Pulumi.dev.yaml"));
  writeFileSync(join(clone, "Pulumi.yaml"), projectFileForLab());
  symlinkSync(join(ROOT, "node_modules"), join(clone, "node_modules"));
  mkdirSync(state);
  lab.secrets.watch(state);
});
afterAll(() => lab.down());

test("without a login for gcloud, the block's preview succeeds, and its update creates nothing", async () => {
  const loggedOut = join(lab.dir, "logged-out");
  mkdirSync(loggedOut);
  writeFileSync(join(loggedOut, "gcloud"), `#!/bin/sh\necho '${NO_LOGIN}' >&2\nexit 1\n`, { mode: 0o755 });
  const { exitCode, all } = await type(`PATH='${loggedOut}':$PATH\n${BLOCK}`);
  expect(all).toMatch(/\d+ to create.*needs gcloud, and no VM was touched: run `gcloud auth login`/s);
  expect(exitCode).not.toBe(0);
  expect(await mustType("pulumi stack export")).not.toMatch(/"type": "(gcp|tls|command):/);
  await mustType("pulumi stack rm dev --force --preserve-config");
});

test("the block creates the cluster through IAP, without a warning or an env file", async () => {
  const output = await mustType(BLOCK);
  for (const member of manualBlock("member-list").trim().split("\n")) expect(output).toContain(member);
  expect(output).not.toContain("warning: ");
  expect(readdirSync(clone).filter((name) => name.endsWith(".env"))).toEqual([]);
});

test("status and verify find the cluster, and nothing that needs attention", async () => {
  expect(await mustType("node cli/bin.js status")).toContain("3 of 3 members are healthy");
  await mustType("node cli/bin.js verify");
});

test("pulumi destroy leaves nothing behind", async () => {
  lab.allowsOverlappingStops("the watcher recognises only the lab's own pulumi destroy");
  expect(await mustType("pulumi destroy --skip-preview")).toMatch(/- \d\d deleted/);
  for (const collection of ["zones/us-west1-a/disks", "global/firewalls", "global/networks"])
    expect(await lab.api("GET", collection)).not.toHaveProperty("items");
});
