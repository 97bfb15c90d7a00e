import { sentFiles } from "../../../components/resources/sentFiles.ts";
import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { compressedBundle } from "../../../core/controller/nodeBundle.ts";
import { type PhaseValues, phaseDocument, renderSentRun } from "../../../core/controller/phases.ts";
import { needs } from "../../needs.ts";
import { ETCD_ENV, newNode, type RunOptions, type RunResult, type TestNode } from "./harness/node.ts";
import { expectFailure } from "./harness/phases.ts";
import { offerRelease } from "./harness/release.ts";

const { test } = needs("Linux", "root");

const VERSION = "3.4.10";
const FORMATTED = /^mkfs\.ext4 /;

let node: TestNode;
let release: { url: string; sha256: string };

beforeEach(() => {
  node = newNode();
  release = offerRelease(node, VERSION);
});

function options(changed: Record<string, string> = {}): PhaseValues<"install"> {
  const { name, ip } = node;
  return {
    name,
    ip,
    disk: "etcd-data",
    size: "20",
    copied: "",
    version: VERSION,
    ...release,
    instance: "1",
    ...changed,
  };
}

function install(changed: Record<string, string> = {}, run: RunOptions = {}): RunResult {
  return node.phase("install", options(changed), run);
}

function expectSuccess({ code, stderr }: RunResult): void {
  expect(stderr).not.toContain("ERROR");
  expect(code).toBe(0);
}

test("a mirror's user and password arrive on stdin, and appear in no argument or message", () => {
  const stdin = 'user = "u:geheim42"\n';
  const run = install({ sha256: "0".repeat(64) }, { stdin, spyOnAll: true });
  expect(run.stderr).toContain("wrong checksum for ");
  expectSuccess(install({}, { stdin, spyOnAll: true }));
  expect(node.calls(/^curl .*mirror/)).toEqual(Array(2).fill(expect.stringMatching(/^curl --config - /)));
  expect([...node.calls(), run.stderr].join("\n")).not.toContain("geheim42");
});

describe("on a fresh node", () => {
  beforeEach(() => expectSuccess(install()));

  test("installs the release in its own directory, owned by root, with its checksum", () => {
    expect(node.list("/opt/etcd")).toEqual([`v${VERSION}`]);
    expect(node.list(`/opt/etcd/v${VERSION}`)).toEqual(["SHA256", "etcd", "etcdctl"]);
    for (const file of ["", "/etcd", "/etcdctl"]) {
      expect(node.permissions(`/opt/etcd/v${VERSION}${file}`)).toBe("0755 root:root");
    }
    expect(node.read(`/opt/etcd/v${VERSION}/SHA256`)).toBe(`${release.sha256}\n`);
  });

  test("creates the etcd user, without a login shell or a home directory", () => {
    expect(node.read("/etc/passwd")).toMatch(/^etcd:x:\d+:\d+::\/var\/lib\/etcd:\/usr\/sbin\/nologin$/m);
    expect(node.exists("/home/etcd")).toBe(false);
  });

  test("formats and mounts the empty data disk, and gives etcd a private directory", () => {
    expect(node.calls(FORMATTED)).toEqual([
      expect.stringMatching(/ -L etcd-data .* \/dev\/disk\/by-id\/google-etcd-data$/),
    ]);
    expect(node.calls(/^systemctl (start|enable).*mount/)).toEqual([
      "systemctl enable --quiet --no-reload mnt-disks-etcd.mount var-lib-etcd.mount",
      "systemctl start mnt-disks-etcd.mount",
      "systemctl start var-lib-etcd.mount",
    ]);
    expect(node.permissions("/mnt/disks/etcd/data")).toBe("0700 etcd:etcd");
    expect(node.read("/etc/systemd/system/mnt-disks-etcd.mount")).toContain(
      "What=/dev/disk/by-id/google-etcd-data\nWhere=/mnt/disks/etcd\n",
    );
    expect(node.read("/etc/systemd/system/var-lib-etcd.mount")).toContain(
      "What=/mnt/disks/etcd/data\nWhere=/var/lib/etcd\nOptions=bind\n",
    );
    // Otherwise systemd would forget how etcd exited.
    expect(node.read("/etc/systemd/system/var-lib-etcd.mount")).toContain("\nBefore=etcd.service\n");
  });
});

test("a disk whose superblock is damaged is not formatted, although blkid finds nothing on it", () => {
  node.write("/fake/disk-start", "\0".repeat(1024) + "damaged".padEnd(3072, "\0"));
  expectFailure(install(), "DISK_NOT_EMPTY");
  expect(node.calls(FORMATTED)).toEqual([]);
});

describe("on a disk that another image has used", () => {
  const DISK = "/mnt/disks/etcd";

  test("etcd's files go to this VM's etcd user, and no link is followed", () => {
    const files = ["data/member/wal/0.wal", "archive-1/member/snap/db", "restored/member/db", "only-copy/db"];
    for (const file of [...files, "snapshots/1.db"]) node.write(`${DISK}/${file}`, "");
    node.write("/srv/other/file", "");
    const handOver = "chown -Rh 876:877 data archive-1/member restored/member only-copy /srv/other";
    expectSuccess(node.run(["sh", "-ec", `cd ${DISK}; ln -s /srv/other /srv/other/file data; ${handOver}`]));
    expectSuccess(install());
    const owners = (...paths: string[]) =>
      paths.map((path) => node.permissions(`${DISK}/${path}`).split(" ")[1]);
    expect(owners(...files, "data/member", "only-copy")).toEqual(Array(6).fill("etcd:etcd"));
    expect(owners("archive-1", "snapshots/1.db")).toEqual(["root:root", "root:root"]);
    expect(node.run(["stat", "-c", "%u", "/srv/other", "/srv/other/file"]).stdout).toBe("876\n876\n");
  });

  test.each(["groupadd --system etcd", "useradd --system --gid 0 etcd"])(
    "this image may have run `%s`",
    (command) => {
      expectSuccess(node.run(command.split(" ")));
      expectSuccess(install());
      expect(node.permissions(`${DISK}/data`)).toBe("0700 etcd:etcd");
    },
  );
});

test("a database that a tool has left to root goes back to etcd, but a hard link to root's file does not", () => {
  const snap = "/mnt/disks/etcd/data/member/snap";
  const snapshot = "/mnt/disks/etcd/snapshots/1.db";
  for (const file of [`${snap}/db`, snapshot]) node.write(file, "");
  expectSuccess(node.run(["ln", snapshot, snap]));
  expectSuccess(install());
  const owners = [snap, `${snap}/db`, snapshot].map((path) => node.permissions(path).split(" ")[1]);
  expect(owners).toEqual(["etcd:etcd", "etcd:etcd", "root:root"]);
});

describe("the release is refused", () => {
  test("when there is no space for it, before it is downloaded", () => {
    const { code, stderr } = install({}, { roomMib: 20 });
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /no space for the release: \d+ MiB free on the file system of \/opt\/etcd, 300 MiB needed; free some space or raise bootDiskSizeGb/,
    );
    expect(node.calls(/^curl .*--output/)).toEqual([]);
  });
});

describe("as the program sends it: one script on stdin", () => {
  const bundle = () =>
    compressedBundle(sentFiles(`${ETCD_ENV}ETCD_PRE_VOTE=true\n`))(
      renderSentRun("install", phaseDocument("install", options())),
    );

  test("installs the program and the release", () => {
    node.remove(NODE_LIB_DIR);
    node.write(`${NODE_LIB_DIR}/lib.sh`, "of another release\n");
    expectSuccess(node.run(["bash", "-s"], { stdin: bundle() }));
    expect(node.list(NODE_LIB_DIR).filter((name) => name.endsWith(".sh"))).toEqual(["start-guard.sh"]);
    expect(node.permissions(`${NODE_LIB_DIR}/start-guard.sh`)).toBe("0755 root:root");
    expect(node.permissions(`${NODE_LIB_DIR}/phases/converge.py`)).toBe("0644 root:root");
    expect(node.read("/var/lib/etcd-node/declared/etcd.env")).toContain("ETCD_PRE_VOTE=true\n");
    expect(node.list("/opt/etcd")).toEqual([`v${VERSION}`]);
  });

  test("leaves the declared files unchanged when it fails, so that reverted settings are never applied", () => {
    node.write(`${NODE_LIB_DIR}/lib.sh`, "of another release\n");
    release = { ...release, sha256: "0".repeat(64) };
    expectFailure(node.run(["bash", "-s"], { stdin: bundle() }), "wrong checksum");
    expect(node.read("/var/lib/etcd-node/declared/etcd.env")).toBe(ETCD_ENV);
    expect(node.exists(`${NODE_LIB_DIR}/lib.sh`)).toBe(true);
    expect(node.list("/run").filter((name) => name.startsWith("sent"))).toEqual([]);
  });

  test("does nothing if the script is truncated in transit", () => {
    node.remove(NODE_LIB_DIR);
    const whole = bundle();
    node.run(["bash", "-s"], { stdin: whole.slice(0, whole.length - "main </dev/null\n".length) });
    node.run(["bash", "-s"], { stdin: whole.slice(0, whole.length / 2) });
    expect(node.exists(NODE_LIB_DIR)).toBe(false);
    expect(node.calls()).toEqual([]);
  });
});
