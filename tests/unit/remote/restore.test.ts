import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { phaseDocument } from "../../../core/controller/phases.ts";
import { needs } from "../../needs.ts";
import { actions } from "./harness/actions.ts";
import { declaredMembers } from "./harness/cluster.ts";
import { asTemplate, type TestNode } from "./harness/node.ts";
import { bootstrap, expectSuccess, runningNode, VERSION } from "./harness/phases.ts";
import { type Certificates, makeAuthority } from "./harness/pki.ts";
import { addStorage, runWithStorage } from "./harness/storage.ts";

const { test } = needs("Linux", "root");

const NAME = "20260131T120000Z-controller-1-3.4.10.db";
const BACKUP = `gs://my-backups/${NAME}`;
const DISK = "/mnt/disks/etcd";
const DATABASE = "/var/lib/etcd/member/snap/db";
const NOW_US = Date.now() * 1000;

/** Pads text to one database page, as in a copy of a member's `db` file. */
const databaseOf = (text: string) => text.padEnd(4096, "\0");
/** A snapshot is a database followed by a checksum. */
const snapshotOf = (text: string) => databaseOf(text) + "#".repeat(32);
const SNAPSHOT = snapshotOf("the backup's data");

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

test("the backup replaces the old data, which is archived, and bootstrap starts the member", () => {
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

test("before bootstrap, etcd refuses the restored data but starts on the old data if it is moved back", () => {
  expectSuccess(restore());
  expect(node.run([`${NODE_LIB_DIR}/start-guard.sh`]).stderr).toContain("RESTORE_UNFINISHED");
  node.run(["sh", "-c", `rm -r ${DISK}/data/member && mv ${DISK}/archive-*/member ${DISK}/data`]);
  node.run(["systemctl", "start", "etcd"]);
  expect([actions(node).at(-1), node.read(DATABASE)]).toEqual(["etcd existing", "today's data"]);
});
