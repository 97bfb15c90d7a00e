import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { validateOutputs } from "../../core/contract/outputs.ts";
import { SHIPPED_STACKS } from "../stacks/index.ts";
import { testOutdatedState, testRefusedChanges } from "./cases/plan.ts";
import { Cluster, SEED_IDS } from "./harness/cluster.ts";
import { untilWell } from "./harness/faults.ts";
import { Lab } from "./harness/lab.ts";
import { expectNoKeyPublished } from "./harness/published.ts";
import { keyLines, leaks, ProcessWatch, privateKeyIn } from "./harness/secrets.ts";

/** The list as Kubernetes The Hard Way prints it. etcd computes the IDs from the peer URLs and the cluster token. */
const SEED_MEMBER_LIST = [
  "3a57933972cb5131, started, controller-2, https://10.240.0.12:2380, https://10.240.0.12:2379, false",
  "f98dc20bce6225a0, started, controller-0, https://10.240.0.10:2380, https://10.240.0.10:2379, false",
  "ffed16798470cab5, started, controller-1, https://10.240.0.11:2380, https://10.240.0.11:2379, false",
].join("\n");

const CONTROLLERS = ["controller-0", "controller-1", "controller-2"];

const lab = new Lab();
const cluster = new Cluster(lab);
const eventLog = join(lab.dir, "events.jsonl");
// Pulumi only accepts --event-log with this variable.
lab.env.PULUMI_DEBUG_COMMANDS = "true";
let refusedUp = "";
let firstUp = "";
let processArguments = "";

beforeAll(async () => {
  // The hosts must work even if the lab is started by a user whose files nobody else may read.
  const umask = process.umask(0o077);
  await lab.boot().finally(() => process.umask(umask));
  refusedUp = await lab.upRefused({ machineType: "e2-standard-3" });
  await lab.unset("machineType");
  const watch = new ProcessWatch();
  const { status, output } = await lab.up({}, "--debug", "--event-log", eventLog);
  processArguments = watch.stop();
  if (status !== 0) throw new Error(output);
  firstUp = output;
});

afterAll(() => lab.down());

test("a refused first up says why, and creates nothing", () => {
  expect(refusedUp).toContain('machineType: got "e2-standard-3"; us-west1-a has no such type');
  expect(firstUp).toContain("gcp:compute:Network etcd-network created");
});

test("the member list matches Kubernetes The Hard Way", async () => {
  const outputs = validateOutputs(await lab.outputs());
  expect(outputs.memberList).toBe(SEED_MEMBER_LIST);
  expect(outputs.members.map(({ id, name }) => [id, name])).toEqual([
    ["3a57933972cb5131", "controller-2"],
    ["f98dc20bce6225a0", "controller-0"],
    ["ffed16798470cab5", "controller-1"],
  ]);
  expect(outputs.endpoints).toEqual([
    "https://10.240.0.10:2379",
    "https://10.240.0.11:2379",
    "https://10.240.0.12:2379",
  ]);
  expect(outputs.etcdVersion).toBe("3.4.10");
});

test("every member is healthy, and serves only TLS clients that have a certificate", async () => {
  const { output } = await lab.must("etcdctl", "endpoint", "health", "--cluster");
  expect(output.match(/is healthy/g)).toHaveLength(3);
  const plain = await lab.onHost(
    "controller-0",
    "sh",
    "-c",
    "curl -s http://10.240.0.10:2379/health; echo $?",
  );
  expect(plain).not.toContain('"health":"true"');
  const noCert = await lab.onHost(
    "controller-0",
    "sh",
    "-c",
    "curl -s --cacert /etc/etcd/ca.pem https://10.240.0.10:2379/health; echo status=$?",
  );
  expect(noCert).toMatch(/^status=(35|55|56)$/m);
});

test("files are named as in Kubernetes The Hard Way, and only root and etcd can read the keys", async () => {
  for (const host of CONTROLLERS) {
    const modes = await lab.onHost(
      host,
      "stat",
      "-L",
      "-c",
      "%a %U:%G %n",
      "/var/lib/etcd",
      "/etc/etcd/ca.pem",
      "/etc/etcd/kubernetes.pem",
      "/etc/etcd/kubernetes-key.pem",
    );
    expect(modes.split("\n")).toEqual([
      "700 etcd:etcd /var/lib/etcd",
      "640 root:etcd /etc/etcd/ca.pem",
      "640 root:etcd /etc/etcd/kubernetes.pem",
      "640 root:etcd /etc/etcd/kubernetes-key.pem",
    ]);
    expect(await lab.onHost(host, "readlink", "/usr/local/bin/etcd")).toBe("/opt/etcd/v3.4.10/etcd");
  }
});

test("etcd runs hardened, as its own user, with the flags from Kubernetes The Hard Way", async () => {
  const command = await lab.onHost("controller-1", "sh", "-c", "tr '\\0' ' ' </proc/$(pidof etcd)/cmdline");
  expect(command.trim()).toBe(
    "/usr/local/bin/etcd --name controller-1 --cert-file=/etc/etcd/kubernetes.pem " +
      "--key-file=/etc/etcd/kubernetes-key.pem --peer-cert-file=/etc/etcd/kubernetes.pem " +
      "--peer-key-file=/etc/etcd/kubernetes-key.pem --trusted-ca-file=/etc/etcd/ca.pem " +
      "--peer-trusted-ca-file=/etc/etcd/ca.pem --peer-client-cert-auth --client-cert-auth " +
      "--initial-advertise-peer-urls https://10.240.0.11:2380 --listen-peer-urls https://10.240.0.11:2380 " +
      "--listen-client-urls https://10.240.0.11:2379,https://127.0.0.1:2379 " +
      "--advertise-client-urls https://10.240.0.11:2379 --initial-cluster-token etcd-cluster-0 " +
      "--initial-cluster controller-0=https://10.240.0.10:2380,controller-1=https://10.240.0.11:2380," +
      "controller-2=https://10.240.0.12:2380 --initial-cluster-state new --data-dir=/var/lib/etcd",
  );
  const show = await lab.onHost(
    "controller-1",
    "systemctl",
    "show",
    "etcd",
    "-p",
    "Type,User,ActiveState,NRestarts",
  );
  expect(show.split("\n").sort()).toEqual(["ActiveState=active", "NRestarts=0", "Type=notify", "User=etcd"]);
  const security = await lab.onHost("controller-1", "systemd-analyze", "security", "etcd", "--no-pager");
  const exposure = Number(/exposure level for etcd\.service: ([\d.]+)/.exec(security)?.[1]);
  expect(exposure).toBeLessThanOrEqual(1.5);
});

test("only root can reach the metadata server, which hands out the token of the VM's account", async () => {
  const ask = (user: string) =>
    lab.onHost(
      "controller-1",
      "sh",
      "-c",
      `setpriv --reuid ${user} --clear-groups curl -sS --max-time 60 -H 'Metadata-Flavor: Google' ` +
        "http://metadata.google.internal/computeMetadata/v1/instance/attributes/startup-script 2>&1 | head -n 1",
    );
  expect(await ask("root")).toBe("#!/bin/bash");
  expect(await ask("etcd")).toMatch(/Permission denied|Couldn't connect|Failed to connect/);
});

test("only root can reach the metadata server's HTTPS port, but other users can still reach its DNS port", async () => {
  const dial = (user: string, port: number) =>
    lab.onHost(
      "controller-1",
      "sh",
      "-c",
      `setpriv --reuid ${user} --clear-groups timeout 2 bash --norc -c '</dev/tcp/169.254.169.254/${port}' 2>&1 || true`,
    );
  expect(await dial("etcd", 443)).toContain("connect: Permission denied");
  for (const [user, port] of [
    ["root", 443],
    ["etcd", 53],
  ] as const)
    expect(await dial(user, port)).not.toContain("connect: Permission denied");
});

test("the initial cluster state is existing, and the one-time bootstrap permit is used up", async () => {
  for (const host of CONTROLLERS) {
    expect(await lab.onHost(host, "grep", "^INITIAL_CLUSTER_STATE=", "/etc/etcd/node.env")).toBe(
      "INITIAL_CLUSTER_STATE=existing",
    );
    expect(await lab.onHost(host, "sh", "-c", "ls /var/lib/etcd-node")).toBe("declared");
  }
});

describe("the plan", () => testRefusedChanges(lab));

test("with the first settings again, up changes nothing and opens no SSH connection, and a preview needs no SSH", async () => {
  const logins = () =>
    Promise.all(
      CONTROLLERS.map((host) =>
        lab.onHost(
          host,
          "sh",
          "-c",
          "journalctl -u ssh -o cat | grep -c 'Connection from\\|Accepted' || true",
        ),
      ),
    );
  const [before, pids] = [await logins(), await cluster.pids(CONTROLLERS)];
  expect(before.every((count) => Number(count) > 0)).toBe(true);
  const { status, output } = await lab.up();
  expect(status).toBe(0);
  expect(output).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  for (const host of CONTROLLERS) await lab.onHost(host, "systemctl", "stop", "ssh");
  const preview = await lab.run("pulumi", "preview", "--non-interactive", "--diff");
  for (const host of CONTROLLERS) await lab.onHost(host, "systemctl", "start", "ssh");
  expect(preview.status).toBe(0);
  expect(preview.output).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  expect([await logins(), await cluster.pids(CONTROLLERS)]).toEqual([before, pids]);
});

describe("verify", () => {
  const verify = () => lab.run("verify");

  test("finds everything as declared", () => cluster.expectAsDeclared());

  test("reports manual changes, and the pulumi up command that it prints reverts them", async () => {
    await lab.onHost("controller-1", "sh", "-c", "echo ETCD_LOG_LEVEL=debug >>/etc/etcd/etcd.env");
    await lab.onHost("controller-1", "sh", "-c", "systemctl restart etcd && systemctl disable -q etcd");
    await lab.onHost("controller-1", "chmod", "0644", "/etc/etcd/kubernetes-key.pem");
    const { status, output } = await verify();
    expect(status).toBe(1);
    for (const what of [
      "/etc/etcd/etcd.env",
      "unit UnitFileState",
      "configuration of the running process",
      "/etc/etcd/kubernetes-key.pem",
    ]) {
      expect(output).toContain(`controller-1: ${what}\n`);
    }
    expect(output).toContain("4 differences");
    const urn = /fix: +pulumi up --replace '(\S+)'/.exec(output)?.[1] ?? "";
    await lab.mustUp({}, "--replace", urn);
    await cluster.expectAsDeclared();
  });

  test("reports network tags that were changed in Google Cloud", async () => {
    const vm = "zones/us-west1-b/instances/controller-1";
    const tags = async () => ((await lab.api("GET", vm)) as { tags: { items: string[] } }).tags;
    const { items } = await tags();
    await lab.api("POST", `${vm}/setTags`, { ...(await tags()), items: [...items, "web"] });
    const { status, output } = await verify();
    await lab.api("POST", `${vm}/setTags`, { ...(await tags()), items });
    expect([status, output]).toEqual([1, expect.stringContaining("controller-1: VM controller-1 (tags)\n")]);
  });

  test("reports a stopped member and an unreachable VM", async () => {
    await lab.onHost("controller-2", "systemctl", "stop", "etcd");
    const stopped = await verify();
    await lab.onHost("controller-2", "systemctl", "start", "etcd");
    expect(stopped.status).toBe(1);
    expect(stopped.output).toContain("controller-2: endpoint health\n");
    expect(stopped.output).toContain("\n1 difference between");

    await lab.onHost("controller-0", "systemctl", "stop", "ssh");
    const silent = await verify();
    await lab.onHost("controller-0", "systemctl", "start", "ssh");
    expect(silent.status).toBe(1);
    expect(silent.output).toContain("controller-0: SSH\n");
    await cluster.expectAsDeclared();
  });
});

test("a member whose peer URL was changed by hand is not restarted, and up fails until the URL is reverted", async () => {
  const before = await cluster.pids(CONTROLLERS);
  const [id = ""] = SEED_IDS;
  await lab.must("etcdctl", "member", "update", id, "--peer-urls=https://controller-0:2380");
  const line = `etcdctl member update ${id} --peer-urls=https://10.240.0.10:2380`;
  expect((await lab.run("verify")).output).toContain(line);
  // The second run is a plain `up`, which shows that Pulumi retries the refused step.
  for (const flags of [["--replace", "**::member-0-converge"], []]) {
    const refused = await lab.upRefused({}, ...flags);
    expect(refused).toContain("ERROR PEER_URL_CHANGED");
    expect(refused).toContain(line);
  }
  await lab.must(...line.split(" "));
  await lab.mustUp();
  await cluster.expectAsDeclared();
  expect(await cluster.pids(CONTROLLERS)).toEqual(before);
});

test("the lab partitions a host and heals the partition", async () => {
  const peerPort = "bash --norc -c '</dev/tcp/10.240.0.12/2380' 2>/dev/null && echo open || echo shut";
  const dial = (seconds: number) =>
    lab.onHost("controller-0", "bash", "-c", `timeout ${seconds} ${peerPort}`);
  await lab.must("partition", "controller-2", "peer");
  expect(await dial(2)).toBe("shut");
  await lab.must("heal", "controller-2");
  expect(await dial(60)).toBe("open");
});

test("a member restarts from its own data without Pulumi", async () => {
  await lab.onHost("controller-2", "systemctl", "restart", "etcd");
  const { stdout } = await lab.must("etcdctl", "member", "list");
  expect(stdout.trim()).toBe(SEED_MEMBER_LIST);
});

test("a host that reboots itself comes back behind the VPC's firewall", async () => {
  const bootId = () => lab.onHost("controller-2", "cat", "/proc/sys/kernel/random/boot_id");
  const connects = async (port: number, seconds: number) => {
    const dial = ["timeout", String(seconds), "bash", "--norc", "-c", `</dev/tcp/10.240.0.12/${port}`];
    return !(await lab.inNetwork(dial, { reject: false })).failed;
  };
  const before = await bootId();
  await lab.onHost(
    "controller-2",
    "sh",
    "-c",
    "systemctl stop etcd && systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl reboot",
  );
  await untilWell(lab, "controller-2");
  expect(await bootId()).not.toBe(before);
  expect({ ssh: await connects(22, 60), peer: await connects(2380, 2) }).toEqual({ ssh: true, peer: false });
});

describe("no private key", () => {
  let lines: readonly string[];
  let keys: number;
  beforeAll(async () => {
    ({ lines, keys } = keyLines(await lab.plainState()));
  });

  test("is missed by the search, which knows every key in the state", async () => {
    // Six TLS keys (the CA, three members, kubernetes, etcd-client) in SEC1, PKCS#8 and OpenSSH format, and four SSH
    // keys (the deploy key, three host keys) in PKCS#8 and OpenSSH format.
    expect(keys).toBe(6 * 3 + 4 * 2);
    const planted = `some log\nkey: ${lines[3]}\n`;
    expect(leaks(lines, planted)).toEqual([lines[3]]);
  });

  test("is in the output of any command", () => {
    expect(lab.printed.join("\n").length).toBeGreaterThan(10_000);
    expect(leaks(lines, lab.printed.join("\n"))).toEqual([]);
  });

  test("is in the debug output or the event log of the first up", () => {
    for (const log of [firstUp, readFileSync(eventLog, "utf8")]) {
      expect(log).toMatch(/RegisterResource RPC finished: .*PrivateKey/);
      expect(leaks(lines, log)).toEqual([]);
    }
  });

  test("would be missed by the watcher that searches the state after every test", async () => {
    const pems = (await lab.plainState()).match(/-----BEGIN [A-Z ]*PRIVATE KEY-----\\.*?-----END/g) ?? [];
    expect(pems.length).toBeGreaterThanOrEqual(keys);
    expect(pems.filter((pem) => privateKeyIn(pem) === undefined)).toHaveLength(0);
  });

  test("is in any process's arguments or environment during the up", () => {
    expect(processArguments).toContain("/usr/local/lib/etcd-node converge");
    expect(leaks(lines, processArguments)).toEqual([]);
  });

  test("is in any VM's metadata or on its console", () => expectNoKeyPublished(lab, CONTROLLERS));

  test("is in the lab's or any host's logs", async () => {
    const logs = [readFileSync(join(lab.dir, "daemon.log"), "utf8")];
    for (const host of CONTROLLERS)
      logs.push(await lab.onHost(host, "journalctl", "--no-pager", "-o", "cat"));
    expect(logs.join("\n")).toContain("etcd-node");
    expect(leaks(lines, logs.join("\n"))).toEqual([]);
  });

  test("is in a preview of changed settings, even with --debug", async () => {
    await lab.set({ quotaBackendBytes: "4294967296" });
    const { output } = await lab.run("pulumi", "preview", "--non-interactive", "--diff", "--debug");
    await lab.unset("quotaBackendBytes");
    expect(output).toContain("ETCD_QUOTA_BACKEND_BYTES=4294967296");
    expect(leaks(lines, output)).toEqual([]);
  });
});

describe("with an outdated state", () => testOutdatedState(lab));

test("destroy leaves none of the stack's resources in the cloud", async () => {
  const { status, output } = await lab.run("pulumi", "destroy", "--yes", "--non-interactive");
  expect([status, output]).toEqual([0, expect.stringMatching(/\d+ deleted/)]);
  for (const collection of [
    "zones/us-west1-a/instances",
    "zones/us-west1-a/disks",
    "regions/us-west1/addresses",
    "global/networks",
  ]) {
    expect(await lab.api("GET", collection)).not.toHaveProperty("items");
  }
});

// The stack is changed only to use the lab's API instead of Google's. prodStack.test.ts deploys the other one.
test("the preview of the dev stack succeeds", async () => {
  const file = parse(lab.settings());
  const provider = Object.entries(file.config).filter(([name]) => name.startsWith("gcp:"));
  const { config } = parse(readFileSync(join(SHIPPED_STACKS, "Pulumi.dev.yaml"), "utf8"));
  lab.putSettings(stringify({ ...file, config: { ...config, ...Object.fromEntries(provider) } }));
  const { status, output } = await lab.run("pulumi", "preview", "--non-interactive", "--diff");
  expect([status, output]).toEqual([0, expect.stringMatching(/\+ \d+ to create/)]);
  for (const text of ["RouterNat", "e2-medium"]) expect(output).toContain(text);
});
