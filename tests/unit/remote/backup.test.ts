import { statSync, utimesSync } from "node:fs";
import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { parseBackup, parseOriginMarker } from "../../../core/etcd/backup.ts";
import { needs } from "../../needs.ts";
import { actions } from "./harness/actions.ts";
import { asTemplate, type RunOptions, type TestNode } from "./harness/node.ts";
import { converge, expectFailure, expectSuccess, runningNode } from "./harness/phases.ts";
import { makeAuthority } from "./harness/pki.ts";
import { addStorage, runWithStorage, TOKEN } from "./harness/storage.ts";

const { test } = needs("Linux", "root");

const UNITS = "/etc/systemd/system";
const NEWEST = "/var/lib/etcd-node/newest-backup";
const bucket = "my-backups";

let running: TestNode;
let scheduled: TestNode;
let node: TestNode;

beforeAll(() => {
  running = asTemplate(runningNode(makeAuthority().issue()));
  scheduled = asTemplate(running.copy());
  expectSuccess(converge(scheduled, { bucket }));
  addStorage(scheduled);
  scheduled.write("/fake/version", '{"etcdserver":"3.4.10","etcdcluster":"3.4.0"}');
});

describe("a snapshot before a risky step", () => {
  const save = "from cluster import etcd, snapshot; snapshot.save_snapshot(etcd.LOCAL)";

  beforeEach(() => {
    node = scheduled.copy();
  });

  test("is also uploaded, under a name that restoreFrom accepts", () => {
    expectSuccess(
      runWithStorage(node, ["env", `PYTHONPATH=/fake/python:${NODE_LIB_DIR}`, "python3", "-c", save]),
    );
    const [object = ""] = node.list("/fake/bucket");
    expect(parseBackup(`gs://${bucket}/${object}`)?.version).toMatchObject({ minor: 4, patch: 10 });
  });
});

describe("a backup", () => {
  const backup = (options: RunOptions = {}) => {
    const start = /^ExecStart=(.*)$/m.exec(node.read(`${UNITS}/etcd-backup.service`))?.[1] ?? "false";
    return runWithStorage(node, ["bash", "-c", `exec ${start}`], options);
  };

  beforeEach(() => {
    node = scheduled.copy();
    node.forgetCalls();
    utimesSync(node.at(NEWEST), 0, 0);
  });

  test("is restored locally as a test, and uploaded without exposing the token", () => {
    const run = backup({ spyOnAll: true });
    expectSuccess(run);
    const [object = ""] = node.list("/fake/bucket");
    expect(object).toMatch(/^\d{8}T\d{6}Z-controller-0-3\.4\.10\.db$/);
    expect(node.calls(/^etcdctl .*snapshot \w+ \//).map((call) => / snapshot (\w+)/.exec(call)?.[1])).toEqual(
      ["save", "restore"],
    );
    const [marker = ""] = node.list("/fake/bucket/origins");
    expect(parseOriginMarker(`gs://${bucket}/origins/${marker}`)).toMatchObject({
      backup: object,
      kind: "started-empty",
    });
    const upload = (name: string) =>
      `POST /upload/storage/v1/b/my-backups/o?uploadType=multipart&ifGenerationMatch=0&name=${name} Bearer ${TOKEN}\n`;
    expect(node.read("/fake/requests")).toBe(upload(`origins%2F${marker}`) + upload(object));
    expect(`${run.stdout}${run.stderr}${node.calls().join("\n")}`).not.toContain(TOKEN);
    expect(statSync(node.at(NEWEST)).mtimeMs).toBeGreaterThan(0);
    expect([node.list("/var/tmp"), actions(node)]).toEqual([[], []]);
  });

  test("reports the reason if it is rejected during the upload", () => {
    node.write("/fake/cluster/snapshot-size", String(16 * 2 ** 20 + 32));
    node.write("/fake/storage/answer", "404 no such bucket");
    expectFailure(backup(), /STORAGE_REFUSED: .*: 404 no such bucket \(correct backupBucket/);
  });
});
