import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { OLDER_CHECKOUT, olderCheckoutWarning, PROGRAM_RELEASE } from "../../../core/programRelease.ts";
import { captureOutput } from "../../captureOutput.ts";
import { preview, stack } from "./guard/steps.ts";

const STACK_URN = "urn:pulumi:dev::etcd-on-gce::pulumi:pulumi:Stack::etcd-on-gce-dev";
const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };
const NEWER = { vmFingerprints: {}, programRelease: "99.0.0" };
const WARNING = `warning: ${olderCheckoutWarning("99.0.0")}\n`;

const ownEnv = process.env;
let dir: string;

/** Runs a command as a new process would, on a stack with these outputs and without controllers. */
function run(words: string, outputs: object, decrypted: object = outputs) {
  const write = (name: string, json: object) => writeFileSync(join(dir, name), JSON.stringify(json));
  const state = (shown: object) => ({ deployment: { resources: [{ urn: STACK_URN, outputs: shown }] } });
  write("encrypted", state(outputs));
  write("decrypted", state(decrypted));
  write("preview", preview([stack()], { severity: "warning", message: WARNING }));
  jest.resetModules();
  const { main } = jest.requireActual("../../../cli/main");
  const [name = "", ...rest] = words.split(" ");
  return captureOutput<number>(() => main([name, "--cwd", dir, "--stack", "dev", ...rest]));
}

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-release-"));
  // Neither ssh nor gcloud can be found, so no command gets as far as a connection.
  process.env = { PATH: dir };
  writeFileSync(join(dir, "Pulumi.yaml"), "name: etcd-on-gce\n");
  const cases =
    "preview*) file=preview ;; *--show-secrets*) file=decrypted ;; *export*) file=encrypted ;; *) exit ;;";
  writeFileSync(join(dir, "pulumi"), `#!/bin/sh\ncase $* in ${cases} esac\n/bin/cat "${dir}/$file"\n`, {
    mode: 0o755,
  });
});
afterEach(() => {
  process.env = ownEnv;
  rmSync(dir, { recursive: true });
});

test.each(["status --format json", "restore latest"])(
  "%s warns once on stderr, before it fails for a reason of its own",
  async (words) => {
    const { stdout, stderr } = await run(words, NEWER);
    expect(stderr.startsWith(WARNING)).toBe(true);
    expect(stderr.slice(WARNING.length)).toContain("error: ");
    expect(stdout + stderr.slice(WARNING.length)).not.toContain(OLDER_CHECKOUT);
  },
);

test.each<[string, object, object]>([
  ["plain", NEWER, NEWER],
  [
    "one secret",
    { etcd: { ...SECRET, ciphertext: "x" } },
    { etcd: { ...SECRET, plaintext: JSON.stringify(NEWER) } },
  ],
])("preview warns once and keeps its verdict, if the outputs are %s", async (_, outputs, decrypted) => {
  const { result, stdout, stderr } = await run("preview", outputs, decrypted);
  expect([result, stderr]).toEqual([0, WARNING]);
  expect(stdout).toContain("Safe");
  expect(stdout).not.toContain(OLDER_CHECKOUT);
});

test("the record is found in outputs that are exported under a name, beside one that is null", async () => {
  const outputs = { other: null, etcd: { ...SECRET, plaintext: JSON.stringify(NEWER) } };
  expect((await run("status", outputs)).stderr).toContain(WARNING);
});

test("the tool of the release that has deployed the stack does not warn", async () => {
  const { stderr } = await run("status", { ...NEWER, programRelease: PROGRAM_RELEASE });
  expect(stderr).not.toContain(OLDER_CHECKOUT);
});
