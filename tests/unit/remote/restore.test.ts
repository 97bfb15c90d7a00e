import { NODE_LIB_DIR } from "../../../core/node/layout";
import { phaseDocument } from "../../../core/node/phases";
import { actions } from "./harness/actions";
import { declaredMembers } from "./harness/cluster";
import { asTemplate, type TestNode } from "./harness/node";
import {
  bootstrap,
  expectFailure,
  expectSuccess,
  installedNode,
  OTHERS,
  reasonsOf,
  runningNode,
  VERSION,
} from "./harness/phases";
import { type Certificates, makeAuthority } from "./harness/pki";
import { installRelease } from "./harness/release";
import { addStorage, runWithStorage } from "./harness/storage";

const NAME = "20260131T120000Z-controller-1-3.4.10.db";
const BACKUP = `gs://my-backups/${NAME}`;
const DISK = "/mnt/disks/etcd";
const DATABASE = "/var/lib/etcd/member/snap/db";
const NOW_US = Date.now() * 1000;

/** Pads text to one database page, as in a copy of a member's `db` file. */
const databaseOf = (text: string) => text.padEnd(4096, "\0");
/** A snapshot is a database followed by a checksum. */
const snapshotOf = (text: string) => databaseOf(text) + "#".repeat(32);
const SNAPSHOT = snapshotOf("the backup's data, revision=82");

let certificates: Certificates;
let stopped: TestNode;
let node: TestNode;

beforeAll(() => {
  certificates = makeAuthority().issue();
  stopped = asTemplate(runningNode(certificates));
  addStorage(stopped);
  stopped.write("/fake/etcd-state", "inactive\n");
  stopped.write(`/fake/bucket/${NAME}`, SNAPSHOT);
  stopped.write(DATABASE, "today's data");
});

beforeEach(() => {
  node = stopped.copy();
});

function restore(changed: { backup?: string; revision?: string } = {}, listening: readonly string[] = []) {
  const values = {
    name: node.name,
    version: VERSION,
    members: declaredMembers(),
    backup: BACKUP,
    revision: String(NOW_US),
    ...changed,
  };
  const document = JSON.stringify(phaseDocument("restore", values));
  // The loopback device is up where something listens.
  const options = { listening: ["10.240.0.99", ...listening] };
  return runWithStorage(node, ["python3", NODE_LIB_DIR, "restore", document], options);
}

const archives = () => node.list(DISK).filter((name) => name.startsWith("archive-"));

function expectRestored(): void {
  expect(node.read(DATABASE)).toBe(SNAPSHOT);
  expect(node.permissions(DATABASE)).toMatch(/etcd:etcd$/);
  expect(node.read(`${DISK}/${archives()[0]}/member/snap/db`)).toBe("today's data");
  expect(node.list(DISK)).not.toContain("restored");
}

test("the backup's data takes the place of the old, which is archived, and bootstrap starts the member on it", () => {
  expectSuccess(restore());
  expectRestored();
  const call = node
    .calls(/^etcdctl snapshot restore \//)
    .join()
    .replaceAll("\\,", ",");
  for (const flag of [
    "--name=controller-0",
    `--initial-cluster=${declaredMembers()}`,
    `--initial-cluster-token=${BACKUP}`,
    "--initial-advertise-peer-urls=https://10.240.0.10:2380",
  ])
    expect(call).toContain(flag);
  expectSuccess(bootstrap(node, certificates, { mode: "update", backup: BACKUP }));
  expect(actions(node)).toEqual(["stop etcd", "start --no-block etcd", "etcd existing"]);
  expect(node.read(DATABASE)).toBe(SNAPSHOT);
});

test("a copy of a member's database file restores, though it has no checksum", () => {
  node.write(`/fake/bucket/${NAME}`, databaseOf("the survivor's data"));
  expectSuccess(restore());
  expect(node.read(DATABASE)).toBe(databaseOf("the survivor's data"));
});

test.each([
  ["answer", "408 Request Timeout"],
  ["answer", "429 Too Many Requests"],
  ["answer", "500 Internal Error"],
  ["cuts", ""],
  ["damages", ""],
])("the download is retried after a transient fault: %s %s", (fault, content) => {
  node.write(`/fake/storage/${fault}`, content);
  node.write("/fake/storage/times", "3");
  expectSuccess(restore());
  expectRestored();
});

describe("with a release that can bump revisions", () => {
  beforeEach(() => node.write("/fake/cluster/restore-help", "--bump-revision uint\n"));

  /** Restores a backup of this revision, and returns the revision that etcd's tool was told to end at. */
  function restoredRevision(backupRevision: number): number {
    node.write(`/fake/bucket/${NAME}`, snapshotOf(`revision=${backupRevision}`));
    const run = restore();
    expectSuccess(run);
    const [, bump] =
      /--bump-revision=(\d+) --mark-compacted$/.exec(node.calls(/snapshot restore \//).join()) ?? [];
    const revision = backupRevision + Number(bump);
    expect(run.stdout).toMatch(new RegExp(`^revision ${revision}\n`));
    return revision;
  }

  test.each([82, 1_000_000_082, NOW_US - 1])(
    "a backup of revision %i starts at the restore's time",
    (revision) => {
      expect(restoredRevision(revision)).toBe(NOW_US);
    },
  );

  test("a backup that is ahead of the clock is still bumped", () => {
    expect(restoredRevision(2 * NOW_US)).toBe(2 * NOW_US + 1e9);
  });

  test("unreadable old data does not block the restore", () => {
    node.write(DATABASE, "garbled");
    expect(restoredRevision(82)).toBe(NOW_US);
  });

  test("a member whose success was not recorded restores to the same revision again", () => {
    expectSuccess(restore());
    node.write(DATABASE, `revision=${NOW_US}`);
    node.run(["sh", "-c", `rm -r ${DISK}/archive-*`]);
    expect(restoredRevision(82)).toBe(NOW_US);
  });

  test("a restore that would not end above this member's revision is refused", () => {
    node.write(DATABASE, `revision=${NOW_US}`);
    expectFailure(restore(), `REVISION_UNSAFE: this restore would start at revision ${NOW_US}, but`);
    expect(archives()).toEqual([]);
  });

  test("a time in the future is refused, since the next restore would fall behind it", () => {
    expectFailure(restore({ revision: String(NOW_US + 86_400e6) }), "REVISION_UNSAFE: the clock of");
    expect(archives()).toEqual([]);
  });
});

test("an older minor starts on its own data, with what is declared for it", () => {
  installRelease(node, "3.5.33");
  for (const name of ["etcd", "etcdctl"]) {
    node.remove(`/usr/local/bin/${name}`);
    node.run(["ln", "-s", `/opt/etcd/v3.5.33/${name}`, `/usr/local/bin/${name}`]);
  }
  const declared = node.read("/etc/etcd/etcd.env");
  node.write("/etc/etcd/etcd.env", "ETCD_OF_3_5=1\n");
  expectSuccess(restore());
  expectSuccess(bootstrap(node, certificates, { mode: "update", backup: BACKUP }));
  expect(node.link("/usr/local/bin/etcd")).toBe(`/opt/etcd/v${VERSION}/etcd`);
  expect([node.read(DATABASE), node.read("/etc/etcd/etcd.env")]).toEqual([SNAPSHOT, declared]);
});

test("a new VM with an empty disk has the data before it could create a cluster", () => {
  node = installedNode();
  addStorage(node);
  node.write("/fake/cluster/.keep", "");
  node.write(`/fake/bucket/${NAME}`, SNAPSHOT);
  expectSuccess(restore());
  expectSuccess(bootstrap(node, certificates, { backup: BACKUP }));
  expect(actions(node)).toEqual(["stop etcd", "start --no-block etcd", "etcd existing"]);
  expect(node.read(DATABASE)).toBe(SNAPSHOT);
});

test("before bootstrap etcd does not start on the backup's data, and does on the old data that is moved back", () => {
  expectSuccess(restore());
  expect(node.run([`${NODE_LIB_DIR}/start-guard.sh`]).stderr).toContain("RESTORE_UNFINISHED");
  node.run(["sh", "-c", `rm -r ${DISK}/data/member && mv ${DISK}/archive-*/member ${DISK}/data`]);
  node.run(["systemctl", "start", "etcd"]);
  expect([actions(node).at(-1), node.read(DATABASE)]).toEqual(["etcd existing", "today's data"]);
});

test.each([{ members: declaredMembers(5) }, { backup: "" }, { backup: `gs://others/${NAME}` }])(
  "the data is not started by a run with %j",
  (changed) => {
    expectSuccess(restore());
    expectFailure(
      bootstrap(node, certificates, { backup: BACKUP, ...changed }),
      `RESTORE_UNFINISHED: a backup was restored here with restoreFrom '${BACKUP}'`,
    );
    expect(actions(node)).toEqual(["stop etcd"]);
  },
);

describe("nothing is touched", () => {
  afterEach(() => {
    expect([node.read(DATABASE), archives(), node.list(DISK).includes("restored")]).toEqual([
      "today's data",
      [],
      false,
    ]);
  });

  test("while etcd runs anywhere", () => {
    const elsewhere = restore({}, [OTHERS[1] as string]);
    expectFailure(elsewhere, "ETCD_RUNS: refused, nothing was changed on controller-0");
    expect(reasonsOf(elsewhere)).toEqual([
      expect.stringMatching(
        /^etcd runs at https:\/\/10\.240\.0\.12:2379, .* run 'sudo systemctl disable --now etcd'/,
      ),
    ]);
    node.write("/fake/etcd-state", "activating\n");
    expect(reasonsOf(restore())).toEqual([expect.stringContaining("etcd runs at https://127.0.0.1:2379")]);
  });

  test("on a controller that comes after the restore", () => {
    expectSuccess(restore({ backup: "" }, OTHERS));
    expect(node.exists("/fake/requests")).toBe(false);
  });

  test.each<[string, string, string, string | RegExp]>([
    [
      "the account may not read",
      "/fake/storage/answer",
      "403 denied",
      /: 403 denied\. To grant it: gcloud .* --role=roles\/storage\.objectViewer --member=serviceAccount:/,
    ],
    ["is not there", "/fake/storage/answer", "404 No such object", `refuses ${BACKUP}: 404 No such object`],
    ["is cut off on the way", "/fake/storage/cuts", "", `STORAGE_UNREACHABLE: ${BACKUP} ended in the middle`],
    ["is damaged", "/fake/cluster/damages-snapshots", "", `BACKUP_DAMAGED: ${BACKUP} cannot be restored`],
    ["is never served", "/fake/storage/answer", "503 Service Unavailable", `refuses ${BACKUP}: 503`],
    ["is empty", `/fake/bucket/${NAME}`, "", "because its 0 bytes are neither"],
    ["ends inside a page", `/fake/bucket/${NAME}`, SNAPSHOT.slice(0, -1), "its 4127 bytes are neither"],
    [
      "ends between pages",
      `/fake/bucket/${NAME}`,
      databaseOf("size=8192"),
      "only 4096 of the database's 8192",
    ],
    ["is a damaged database file", `/fake/bucket/${NAME}`, databaseOf("garbled"), "BACKUP_DAMAGED"],
  ])("for a backup that %s", (_what, file, content, message) => {
    node.write(file, content);
    expectFailure(restore(), message);
  });
});

test.each(["etcdctl snapshot restore /", "systemctl stop etcd"])(
  "killed before %s, it is run again",
  (call) => {
    node.cutBefore(call);
    expect(restore().code).not.toBe(0);
    node.uncut();
    expectSuccess(restore());
    expectRestored();
  },
);
