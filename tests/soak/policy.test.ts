import { rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Lab } from "../e2e/harness/lab.ts";
import { OPEN_TO_WORLD } from "../previews/cases.ts";
import { changedProgram } from "../previews/changedProgram.ts";

const PACK = resolve(import.meta.dirname, "../../policy");

const lab = new Lab();
const program = changedProgram([OPEN_TO_WORLD]);
const config = join(program, "policy.json");
const preview = (...args: string[]) => lab.run("pulumi", ...args, "--policy-pack", PACK, "--non-interactive");

beforeAll(() => lab.boot());
afterAll(async () => {
  rmSync(program, { recursive: true });
  await lab.down();
});

test("the program passes with every policy mandatory", async () => {
  writeFileSync(config, JSON.stringify({ all: "mandatory" }));
  const { status, output } = await preview("preview", "--policy-pack-config", config);
  expect([status, output]).toEqual([0, expect.stringContaining("✅ etcd-on-gce@")]);
});

test("a port open to the internet is refused, unless the policy is set to advisory", async () => {
  const refused = await preview("-C", program, "preview");
  expect(refused.status).not.toBe(0);
  expect(refused.output).toContain("[mandatory]  open-to-world");
  writeFileSync(config, JSON.stringify({ "open-to-world": "advisory" }));
  expect((await preview("-C", program, "preview", "--policy-pack-config", config)).status).toBe(0);
});
