import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execa, execaSync } from "execa";
import { parse, stringify } from "yaml";
import { accessTo } from "../../../client/ssh/access.ts";
import { withSsh } from "../../../client/ssh/client.ts";
import { issue, makeRoot } from "../../companyPki.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { exportOf, filesOf, outputsSignedBy } from "../cli/commands/credentialsStack.ts";
import { ROOT, read } from "../repository.ts";

const NODE = { NODE: "cp-1", NODE_PROJECT: "acme-nodes", NODE_ZONE: "us-west1-b" };
const THROUGH_IAP = filledIn(manualBlock("copy-through-iap"), NODE);
const [, PLAIN_SSH] = /have `on_node` run `(.*?)`/.exec(read("docs/operate/control-plane.md")) ?? [];
const COPIES = { ssh: THROUGH_IAP.replace(/gcloud .*(?=; \})/, () => String(PLAIN_SSH)), IAP: THROUGH_IAP };
const CA = makeRoot();
const OUTPUTS = outputsSignedBy(CA);
const OLD_FILES = { "ca.pem": "old CA", "client.pem": "old certificate", "client-key.pem": "old key" };

let dir: string;
let onNode: string;

const writeProgram = (name: string, script: string) =>
  writeFileSync(join(dir, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
const filesOnNode = () =>
  Object.fromEntries(readdirSync(onNode).map((name) => [name, readFileSync(join(onNode, name), "utf8")]));
const temporaryKeys = () =>
  readdirSync(join(dir, "tmp"), { recursive: true }).filter((path) => String(path).endsWith(".pem"));

/** The tool is the real one. The control plane node is a directory, where `ssh HOST sudo COMMAND` runs the command. */
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-control-plane-"));
  onNode = join(dir, "node/etc/kubernetes/etcd");
  for (const path of [onNode, join(dir, "bin"), join(dir, "tmp")]) mkdirSync(path, { recursive: true });
  for (const [name, text] of Object.entries(OLD_FILES)) writeFileSync(join(onNode, name), text);
  writeFileSync(join(dir, "Pulumi.prod.env"), "export PULUMI_BACKEND_URL=gs://acme-prod-pulumi\n");
  writeFileSync(join(dir, "state"), exportOf(OUTPUTS));
  writeProgram("pulumi", "cat state");
  writeProgram("npx", `shift 2\nexec '${process.execPath}' '${ROOT}/cli/bin.js' "$@"`);
  writeProgram("ssh", `shift 2\nexec sh -c "$(echo "$*" | sed 's| /| node/|g')"`);
  // The node has no public address, and gcloud passes whatever follows `--` to ssh.
  const tunnel = "compute ssh cp-1 --project=acme-nodes --zone=us-west1-b --tunnel-through-iap -- -T";
  writeProgram("gcloud", `case "$*" in "${tunnel} "*) shift 8 && exec ssh cp-1 "$@" ;; esac\nexit 1`);
});
afterEach(() => rmSync(dir, { recursive: true }));

const SHELLS = Object.entries({ bash: test, zsh: needs("zsh").test });
const PASTES = SHELLS.flatMap(([shell, test]) =>
  Object.entries(COPIES).map(([route, block]) => ({ shell, test, route, block })),
);

for (const { shell, test, route, block } of PASTES) {
  const paste = () =>
    execa(shell, ["-c", block], {
      cwd: dir,
      env: { PATH: `${dir}/bin:${process.env.PATH}`, TMPDIR: join(dir, "tmp") },
      stdin: "ignore",
      reject: false,
    });

  test(`in ${shell}, the block for ${route} replaces the API server's files, and keeps no copy`, async () => {
    expect(await paste()).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining("https://10.7.0.10:2379"),
    });
    expect([filesOnNode(), temporaryKeys()]).toEqual([filesOf(OUTPUTS), []]);
    expect(statSync(join(onNode, "client-key.pem")).mode & 0o777).toBe(0o600);
  });

  test.each([
    ["the login has expired", () => writeProgram("pulumi", "echo 'error: invalid_grant' >&2; exit 255")],
    ["the node cannot be reached", () => writeProgram("ssh", "exit 255")],
  ])(`in ${shell}, the block for ${route} fails and copies nothing if %s`, async (_, breakIt) => {
    breakIt();
    const { failed } = await paste();
    expect([failed, filesOnNode(), temporaryKeys()]).toEqual([true, OLD_FILES, []]);
  });
}

describe.each([
  ["LF", "\n"],
  ["CRLF", "\r\n"],
])("with %s line endings in the etcd stack's file", (_, newline) => {
  const key = "gcpkms://projects/acme/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd-2";

  /** Returns the block's Pulumi commands, in a repository that has only this stack. */
  async function pulumiCommands(stack: string, block: string): Promise<string[]> {
    writeProgram("curl", "echo checksum");
    writeProgram("pulumi", 'echo "$*"');
    writeFileSync(join(dir, `Pulumi.${stack}.env`), "");
    writeFileSync(join(dir, `Pulumi.${stack}.yaml`), `secretsprovider: ${key}${newline}config: {}${newline}`);
    const env = { PATH: `${dir}/bin:${process.env.PATH}` };
    return (await execa("bash", ["-c", block], { cwd: dir, env, stdin: "ignore" })).stdout.split("\n");
  }

  test("the second stack gets prod's KMS key", async () => {
    expect(await pulumiCommands("prod", manualBlock("create-consumer-stack"))).toContain(
      `stack init prod --cwd kubernetes --secrets-provider=${key}`,
    );
  });

  test("the example gets dev's KMS key, and a prefix of its own", async () => {
    const blocks = manualBlock("select-example-stack") + manualBlock("create-control-plane-stack");
    expect(await pulumiCommands("dev", blocks)).toEqual([
      `stack init dev --cwd examples/control-plane --secrets-provider=${key}`,
      expect.stringMatching(/^config set-all --stack dev .* etcdPrefix=\/example /),
    ]);
  });

  test("the example on restored data gets the old stack's settings, but nothing that is tied to that stack", async () => {
    const fileOf = (stack: string) => join(dir, `examples/control-plane/Pulumi.${stack}.yaml`);
    const kept = { "control-plane:etcdPrefix": "/registry", "control-plane:kubernetesVersion": "1.33.4" };
    const tied = { "control-plane:etcdStack": "a/b/prod", "control-plane:encryptionKey": { secure: "v1:a" } };
    const old = stringify({
      secretsprovider: "gcpkms://lost",
      encryptedkey: "a",
      config: { ...tied, ...kept },
    });
    mkdirSync(dirname(fileOf("prod")), { recursive: true });
    writeFileSync(fileOf("prod"), old.replaceAll("\n", newline));
    const block = filledIn(manualBlock("copy-control-plane-stack"), { OLD_STACK: "prod" });
    expect(await pulumiCommands("prod2", `STACK=prod2\n${block}`)).toEqual([
      `stack init prod2 --cwd examples/control-plane --secrets-provider=${key}`,
    ]);
    expect(parse(readFileSync(fileOf("prod2"), "utf8"))).toEqual({ config: kept });
  });
});

for (const [shell, test] of SHELLS) {
  /** Runs the block that removes the control plane, and returns the controllers and the prefixes that it deleted from. */
  async function remove(destroy: string, ssh = "true") {
    const members = ["blue-controller-0", "blue-controller-1"].map(
      (name) => `1a, started, ${name}, a, b, false`,
    );
    writeProgram("pulumi", `case $1 in stack) echo '${members.join("\n")}' ;; *) ${destroy} ;; esac`);
    writeProgram("npx", `shift 5\ncase $1 in del) echo "$*" ;; *) echo "$1" && ${ssh} ;; esac`);
    const block = `STACK=prod\n${manualBlock("remove-control-plane")}`;
    const env = { PATH: `${dir}/bin:${process.env.PATH}`, HOME: dir };
    const { failed, stdout } = await execa(shell, ["-c", block], { cwd: dir, env, reject: false });
    return { failed, cleared: stdout.match(/.+/g) ?? [] };
  }

  test(`in ${shell}, the removal reaches every member, whatever its name, and then deletes only /example/`, async () => {
    expect(await remove("true")).toEqual({
      failed: false,
      cleared: ["blue-controller-0", "blue-controller-1", "del --prefix /example/"],
    });
  });

  test(`in ${shell}, the removal stops no API server if the destroy is declined`, async () => {
    expect(await remove("exit 1")).toEqual({ failed: true, cleared: [] });
  });

  test(`in ${shell}, the removal fails and keeps the data if a controller cannot be reached`, async () => {
    expect(await remove("true", "exit 255")).toEqual({ failed: true, cleared: ["blue-controller-0"] });
  });
}

needs("ssh").test(
  "ssh takes the words after the controller's name as its options for forwarding",
  async () => {
    const words = String(manualBlock("forward-api-port").split("controller-0")[1]).trim().split(" ");
    execaSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(dir, "key")]);
    const [privateKey = "", hostKey = ""] = ["key", "key.pub"].map((name) =>
      readFileSync(join(dir, name), "utf8"),
    );
    const access = accessTo({
      controller: "controller-0",
      host: "127.0.0.1",
      user: "you",
      privateKey,
      hostKey,
    });
    // With -G, ssh prints its settings instead of connecting.
    const { stdout } = await withSsh(access, words, async ([, ...args]) => execa("ssh", ["-G", ...args]));
    expect(stdout).toContain("localforward [127.0.0.1]:6443 [127.0.0.1]:6443");
  },
);

needs("curl").describe("the check from the node", () => {
  const MEMBERS = ["10.240.0.10", "10.240.0.11", "10.240.0.12"];
  const extensions = [`subjectAltName=${MEMBERS.map((address) => `IP:${address}`).join(",")}`];
  let unhealthy: string | undefined;
  // One server answers for all members. Like them, it demands a client certificate from the CA.
  const etcd = createServer(
    { ...issue(CA, { name: "member", extensions }), ca: CA.cert, requestCert: true },
    ({ headers }, answer) =>
      headers.host === `${unhealthy}:2379`
        ? answer.writeHead(503).end('{"health":"false","reason":"RAFT NO LEADER"}')
        : answer.end('{"health":"true","reason":""}'),
  );

  beforeAll(() => once(etcd.listen(0, "127.0.0.1"), "listening"));
  afterAll(() => etcd.close());

  /** Copies the files, and runs the check in the node's directory. curl connects only to the server above. */
  function copyAndCheck() {
    const { port } = etcd.address() as AddressInfo;
    writeProgram("sudo", `exec "$@" --noproxy '*' --connect-to ::127.0.0.1:${port}`);
    const check = manualBlock("check-from-node").replaceAll(" /etc/", " node/etc/");
    return execa("bash", ["-c", `{\n${COPIES.IAP}} >/dev/null\n${check}`], {
      cwd: dir,
      env: { PATH: `${dir}/bin:${process.env.PATH}`, TMPDIR: join(dir, "tmp") },
      stdin: "ignore",
      reject: false,
      stripFinalNewline: false,
    });
  }

  test("prints what the page shows, with the files that were copied", async () => {
    unhealthy = undefined;
    expect(await copyAndCheck()).toMatchObject({ exitCode: 0, stdout: manualBlock("healthy-from-node") });
  });

  test("fails if only the first member is unhealthy", async () => {
    unhealthy = MEMBERS[0];
    expect(await copyAndCheck()).toMatchObject({ failed: true, stderr: expect.stringContaining("503") });
  });
});
