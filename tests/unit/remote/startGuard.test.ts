import { needs } from "../../needs.ts";
import { starts } from "./harness/actions.ts";
import { asTemplate, type RunResult, type TestNode } from "./harness/node.ts";
import { converge, expectFailure, expectSuccess, runningNode } from "./harness/phases.ts";
import { makeAuthority } from "./harness/pki.ts";

const { test } = needs("Linux", "root");

const GUARD = "/usr/local/lib/etcd-node/start-guard.sh";
const PERMIT = "/var/lib/etcd-node/start-permit.env";
const START_ENV = "/run/etcd-node/start.env";
const STARTED_WITH = "/run/etcd-node/started-with";
const AS_NEW = "INITIAL_CLUSTER_STATE=new\nINITIAL_CLUSTER=controller-0=https://10.240.0.10:2380\n";

let running: TestNode;
let node: TestNode;

beforeAll(() => {
  running = asTemplate(runningNode(makeAuthority().issue()));
});

beforeEach(() => {
  node = running.copy();
});

const guard = (): RunResult => node.run([GUARD]);

describe("with a WAL", () => {
  test("refuses data that came with a disk snapshot", () => {
    node.run(["mkdir", "/var/lib/etcd/member/rolled-back"]);
    expect(guard()).toMatchObject({ code: 1, stderr: expect.stringContaining("DATA_ROLLED_BACK") });
  });

  test("lets etcd start without any bootstrap settings", () => {
    expectSuccess(guard());
    expect(node.exists(START_ENV)).toBe(false);
  });

  test("removes an unused permit, which must not outlive the data", () => {
    node.write(PERMIT, AS_NEW);
    expectSuccess(guard());
    expect(node.exists(PERMIT)).toBe(false);
    expect(node.exists(START_ENV)).toBe(false);
  });

  test("removes the bootstrap settings of an earlier start", () => {
    node.write(START_ENV, AS_NEW);
    expectSuccess(guard());
    expect(node.exists(START_ENV)).toBe(false);
  });

  test("unsets the defragmentation threshold under both names if a copy of the data would not fit", () => {
    node.write("/tmp/bin/df", "#!/bin/sh\necho 1\n");
    expectSuccess(node.run(["sh", "-c", `chmod +x /tmp/bin/df && PATH=/tmp/bin:$PATH ${GUARD}`]));
    // etcd 3.6 refuses to start if both names have a value, even 0.
    expect(node.read(START_ENV)).toBe(
      "ETCD_BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES=\nETCD_EXPERIMENTAL_BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES=\n",
    );
  });

  test("makes one start save raft snapshots on request, and does not record it as the declared configuration", () => {
    node.write("/run/etcd-node/save-raft-snapshot", "");
    expectSuccess(guard());
    expect([node.read(START_ENV), node.exists(STARTED_WITH)]).toEqual(["ETCD_SNAPSHOT_COUNT=1\n", false]);
    expectSuccess(guard());
    expect([node.exists(START_ENV), node.exists(STARTED_WITH)]).toEqual([false, true]);
  });

  test("gives the data directory the one mode that every etcd accepts", () => {
    node.run(["chmod", "0755", "/var/lib/etcd"]);
    expectSuccess(guard());
    expect(node.permissions("/var/lib/etcd")).toMatch(/^0700 /);
  });

  test("records the configuration that etcd starts with, so that converge can detect a change", () => {
    node.remove(STARTED_WITH);
    expectSuccess(guard());
    expect(node.read(STARTED_WITH)).toMatch(/^[0-9a-f]{64}\n$/);
    expectSuccess(converge(node));
    expect(node.calls(/^systemctl restart/)).toEqual([]);
  });

  test.each([
    ["the settings", "/etc/etcd/etcd.env"],
    ["the unit", "/etc/systemd/system/etcd.service"],
    ["the CA bundle", "/etc/etcd/pki/current/ca.pem"],
    ["the build", "/opt/etcd/v3.4.10/SHA256"],
  ])("records a different hash when %s changed", (_what, path) => {
    const before = node.read(STARTED_WITH);
    node.write(path, `${node.read(path)}changed\n`);
    expectSuccess(guard());
    expect(node.read(STARTED_WITH)).not.toBe(before);
  });

  test.each(["/etc/etcd/etcd.env", "/etc/etcd/pki/current/ca.pem"])(
    "refuses only temporarily when it cannot read %s",
    (path) => {
      node.remove(path);
      expect(guard().code).toBe(255);
    },
  );

  test("records the same hash when only the leaf certificate changed", () => {
    const before = node.read(STARTED_WITH);
    node.write("/etc/etcd/pki/current/kubernetes.pem", "another leaf\n");
    expectSuccess(guard());
    expect(node.read(STARTED_WITH)).toBe(before);
  });
});

describe("as root, with the variables of etcd's environment files,", () => {
  test("runs nothing that they name", () => {
    node.write("/tmp/evil.sh", "touch /tmp/pwned\n");
    const functions = "BASH_FUNC_mkdir%%=() { touch /tmp/pwned; }";
    const variables = [
      "BASH_ENV=/tmp/evil.sh",
      "ENV=/tmp/evil.sh",
      "SHELLOPTS=xtrace",
      "PS4=$(touch /tmp/pwned)",
    ];
    expectSuccess(node.run(["env", functions, ...variables, GUARD]));
    expect(node.exists("/tmp/pwned")).toBe(false);
  });

  test("ignores a root directory that they name", () => {
    expectSuccess(node.run(["env", "NODE_ROOT=/tmp/elsewhere", GUARD]));
    expect(node.exists("/tmp/elsewhere")).toBe(false);
  });
});

describe("without a WAL", () => {
  const REFUSAL =
    "no WAL in /var/lib/etcd and no permit: the data is gone. To rejoin, run 'pulumi up --replace' on this member's converge command";

  beforeEach(() => node.remove("/var/lib/etcd/member"));

  test("refuses without a permit", () => {
    expectFailure(guard(), REFUSAL);
    expect(node.exists(START_ENV)).toBe(false);
  });

  test("refuses when the WAL directory has only a temporary file", () => {
    node.write("/var/lib/etcd/member/wal/0.tmp", "");
    expectFailure(guard(), REFUSAL);
  });

  test("ignores the bootstrap settings of an earlier start", () => {
    node.write(START_ENV, AS_NEW);
    expectFailure(guard(), REFUSAL);
    expect(node.exists(START_ENV)).toBe(false);
  });

  test.each([
    ["another variable after a carriage return", `${AS_NEW.trim()}\rBASH_ENV=/tmp/evil\n`],
    ["another variable", `${AS_NEW}BASH_ENV=/tmp/evil\n`],
    ["another word for the state", AS_NEW.replace("=new", "=new evil")],
    ["nothing in it", ""],
  ])("refuses a permit with %s", (_what, permit) => {
    node.write(PERMIT, permit);
    expectFailure(guard(), "is malformed; remove it and run 'pulumi up'");
    expect(node.exists(START_ENV)).toBe(false);
  });

  test("consumes a permit before etcd starts, so that it works only once", () => {
    node.write(PERMIT, AS_NEW);
    expectSuccess(guard());
    expect(node.read(START_ENV)).toBe(AS_NEW);
    expect(node.exists(PERMIT)).toBe(false);
    expectFailure(guard(), REFUSAL);
    expect(node.exists(START_ENV)).toBe(false);
  });

  test("refuses systemd's automatic restart of an etcd that died before writing its WAL", () => {
    node.write("/fake/etcd-state", "failed\n");
    node.write(PERMIT, AS_NEW);
    node.write("/fake/etcd-dies", "");
    node.run(["systemctl", "start", "etcd"]);
    node.run(["systemctl", "start", "etcd"]);
    node.remove("/fake/etcd-dies");
    node.run(["systemctl", "restart", "etcd"]);
    expect(starts(node).map(({ state }) => state)).toEqual(["new"]);
  });

  test("refuses to start even with a permit while the data disk is not mounted, and keeps the permit", () => {
    node.write(PERMIT, AS_NEW);
    node.write("/fake/not-mounted", "");
    const { code, stderr } = guard();
    expect(stderr).toContain("/var/lib/etcd is not on the data disk; mount it, or run 'pulumi up'");
    // systemd retries after this exit code, because the disk may be attached late.
    expect(code).toBe(255);
    expect(node.read(PERMIT)).toBe(AS_NEW);
    expect(node.exists(START_ENV)).toBe(false);
  });
});
