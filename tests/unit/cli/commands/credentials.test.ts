import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { main } from "../../../../cli/main.ts";
import { captureOutput } from "../../../captureOutput.ts";
import { issue, makeRoot } from "../../../companyPki.ts";
import { manualBlock } from "../../../manual/blocks.ts";
import { clusterUrn, exportOf, filesOf, outputsSignedBy, secret } from "./credentialsStack.ts";

// The tests may run as root, whom no permission stops, so a failing disk has to be simulated.
jest.mock("node:fs", () => {
  const real = jest.requireActual("node:fs");
  return { ...real, writeFileSync: jest.fn(real.writeFileSync), renameSync: jest.fn(real.renameSync) };
});

const CA = makeRoot();
const OUTPUTS = outputsSignedBy(CA);
const OTHER = outputsSignedBy(makeRoot());
const OLD_FILES = { "ca.pem": "old CA", "client.pem": "old certificate", "client-key.pem": "old key" };

const ownEnv = process.env;
let dir: string;
let output: string;

const setState = (text: string) => fs.writeFileSync(join(dir, "state"), text);
const setPulumi = (script: string) =>
  fs.writeFileSync(join(dir, "pulumi"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
const modeOf = (path: string) => (fs.statSync(path).mode & 0o777).toString(8);
const written = () =>
  Object.fromEntries(
    fs.readdirSync(output).map((name) => [name, fs.readFileSync(join(output, name), "utf8")]),
  );
const run = (...flags: string[]) =>
  captureOutput(() => main(["credentials", "--cwd", dir, "--stack", "prod", "--output", output, ...flags]));

function fillOutput(files: Record<string, string>) {
  fs.mkdirSync(output, { recursive: true });
  for (const [name, text] of Object.entries(files))
    fs.writeFileSync(join(output, name), text, { mode: 0o644 });
}

/** The certificate's last day, according to openssl. */
function lastDayOf(pem: string) {
  const printed = execFileSync("openssl", ["x509", "-noout", "-enddate"], { input: pem, env: ownEnv });
  return new Date(String(printed).replace("notAfter=", "")).toISOString().slice(0, 10);
}

beforeEach(() => {
  dir = fs.mkdtempSync(join(tmpdir(), "etcd-credentials-"));
  output = join(dir, "my keys/prod");
  // Neither ssh nor gcloud can be found.
  process.env = { PATH: dir };
  setState(exportOf({ ...OUTPUTS, etcdClientKeyPem: secret(OUTPUTS.etcdClientKeyPem) }));
  setPulumi(`echo "$*" >>'${dir}/calls'\n/bin/cat '${dir}/state'`);
});
afterEach(() => {
  process.env = ownEnv;
  fs.rmSync(dir, { recursive: true });
});

test("it creates a private directory with three private files, from one read of the stack", async () => {
  const { result, stdout, stderr } = await run();
  expect([result, written()]).toEqual([0, filesOf(OUTPUTS)]);
  expect(modeOf(output)).toBe("700");
  expect(Object.keys(OLD_FILES).map((name) => modeOf(join(output, name)))).toEqual(["600", "600", "600"]);
  expect(fs.readFileSync(join(dir, "calls"), "utf8")).toMatch(/^stack export .* --stack prod\n$/);
  expect(stderr).toMatch(/^Stack prod, /);
  expect(stdout + stderr).not.toContain(OUTPUTS.etcdClientKeyPem.split("\n")[1]);
});

test("stdout is the manual's block for kubeadm, with the stack's endpoints", async () => {
  const documented = manualBlock("kubeadm-configuration");
  const external = { ...parse(documented).etcd.external, endpoints: OUTPUTS.endpoints };
  expect(parse((await run()).stdout)).toEqual({ etcd: { external } });
});

test.each([
  ["an empty list gets a note", { apiServerSourceRanges: [] }, true],
  ["a range gets no note", { apiServerSourceRanges: ["10.240.0.64/26"] }, false],
  ["a stack that recorded no settings gets no note", undefined, false],
])("apiServerSourceRanges: %s, and the command succeeds", async (_, settings, hasNote) => {
  setState(exportOf({ ...OUTPUTS, settings }));
  const { result, stdout, stderr } = await run();
  expect([result, written()]).toEqual([0, filesOf(OUTPUTS)]);
  expect(/^Note: apiServerSourceRanges is empty, .*`pulumi up`/m.test(stderr)).toBe(hasNote);
  expect(stdout).not.toContain("apiServerSourceRanges");
});

test("it replaces an older set with private files, and leaves other files alone", async () => {
  fillOutput({ ...OLD_FILES, "kubeadm.yaml": "mine" });
  expect((await run()).result).toBe(0);
  expect(written()).toEqual({ ...filesOf(OUTPUTS), "kubeadm.yaml": "mine" });
  expect(modeOf(join(output, "client-key.pem"))).toBe("600");
});

test("it finds the outputs that a user's program exports under a name", async () => {
  setState(exportOf({ store: secret({ ...OUTPUTS, clusterUrn: clusterUrn("etcd") }), other: "x" }));
  expect([(await run()).result, written()]).toEqual([0, filesOf(OUTPUTS)]);
});

test("with several clusters, it needs --cluster", async () => {
  const first = secret({ ...OUTPUTS, clusterUrn: clusterUrn("main") });
  const second = secret({ ...OTHER, clusterUrn: clusterUrn("events") });
  setState(exportOf({ first, second }, ["main", "events"]));
  expect(await run()).toMatchObject({ result: 1, stderr: expect.stringContaining("--cluster") });
  expect([(await run("--cluster", "events")).result, written()]).toEqual([0, filesOf(OTHER)]);
});

describe("the expiry", () => {
  // Making certificates needs openssl, which is only on the PATH before a test starts.
  const expiredCa = issue(undefined, { expired: true });
  const expiredClient = outputsSignedBy(CA, { expired: true });
  const ofExpiredCa = outputsSignedBy(expiredCa);
  const olderCa = issue(undefined, { validity: ["250101120000Z", "490101120000Z"] });
  const client = issue(olderCa, { name: "client", validity: ["250101120002Z", "490101120002Z"] });
  const issuedTogether = {
    ...outputsSignedBy(olderCa),
    etcdClientCertPem: client.cert,
    etcdClientKeyPem: client.key,
  };
  const printedFor = async (outputs: object) => {
    setState(exportOf(outputs));
    return (await run()).stdout.split("\n")[0];
  };

  test("is that of the certificate in the file", async () => {
    const day = lastDayOf(expiredClient.etcdClientCertPem);
    expect(await printedFor(expiredClient)).toMatch(
      new RegExp(`^# The client certificate expired at ${day} \\S+ UTC \\(24 hours ago\\)\\.$`),
    );
  });

  test("includes that of its CA, if the CA expires first", async () => {
    const days = [ofExpiredCa.etcdClientCertPem, expiredCa.cert].map(lastDayOf);
    expect(await printedFor({ ...ofExpiredCa, caCertPem: CA.cert + expiredCa.cert })).toMatch(
      new RegExp(`expires at ${days[0]} .*, but its CA expired at ${days[1]} `),
    );
  });

  test("leaves out that of a CA that was only created a moment before the certificate", async () => {
    expect(await printedFor(issuedTogether)).toMatch(
      /^# The client certificate expires at [^(]*\([^)]*\)\.$/,
    );
  });

  test("ignores the other CA of a rotation, which is written too", async () => {
    const caCertPem = expiredCa.cert + CA.cert;
    expect(await printedFor({ ...OUTPUTS, caCertPem })).not.toContain("expired");
    expect(written()["ca.pem"]).toBe(caCertPem);
  });
});

/** Makes the last of three calls fail. */
function failThirdCall(name: "writeFileSync" | "renameSync") {
  const real = jest.requireActual("node:fs")[name];
  jest
    .mocked(name === "renameSync" ? fs.renameSync : fs.writeFileSync)
    .mockImplementationOnce(real)
    .mockImplementationOnce(real)
    .mockImplementationOnce(() => {
      throw new Error("ENOSPC: no space left on device");
    });
}

describe.each([
  ["an empty directory stays empty", {}],
  ["an older set is kept", OLD_FILES],
])("%s", (_, files) => {
  test.each([
    ["Pulumi fails", () => setPulumi("echo 'error: invalid_grant' >&2; exit 255"), /invalid_grant/],
    ["no `up` has succeeded", () => setState(exportOf({})), /no outputs of an etcd cluster/],
    [
      "an output is empty",
      () => setState(exportOf({ ...OUTPUTS, etcdClientCertPem: "" })),
      /etcdClientCertPem \(wrong shape\)/,
    ],
    ["the last file cannot be written", () => failThirdCall("writeFileSync"), /--output: .*ENOSPC/],
    ["the last file cannot be moved into place", () => failThirdCall("renameSync"), /--output: .*ENOSPC/],
  ])("if %s", async (_, breakIt, why) => {
    fillOutput(files);
    breakIt();
    const { result, stdout, stderr } = await run();
    expect([result, stdout, stderr, written()]).toEqual([1, "", expect.stringMatching(why), files]);
    expect(stderr).not.toContain("PRIVATE KEY");
  });
});

test("it does not write the key through a symbolic link", async () => {
  fillOutput({ "ca.pem": "old CA", shared: "public" });
  fs.symlinkSync("shared", join(output, "client-key.pem"));
  expect(await run()).toMatchObject({ result: 1, stderr: expect.stringContaining("not a regular file") });
  expect(written()).toEqual({ "ca.pem": "old CA", shared: "public", "client-key.pem": "public" });
});

test.each(["", "-", "--cluster", import.meta.filename])(
  "--output '%s' is refused before Pulumi runs",
  async (path) => {
    output = path;
    const stderr = `error: --output: got "${path}"; give a directory\n`;
    expect(await run()).toEqual({ result: 1, stdout: "", stderr });
    expect(fs.existsSync(join(dir, "calls"))).toBe(false);
  },
);
