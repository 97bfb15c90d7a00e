import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { phaseDocument } from "../../../core/controller/phases.ts";
import { warningsIn } from "../../../core/controller/warnings.ts";
import { needs } from "../../needs.ts";
import { declaredMembers } from "./harness/cluster.ts";
import { asTemplate, type TestNode } from "./harness/node.ts";
import { converge, expectSuccess, LISTENING, runningNode, VERSION } from "./harness/phases.ts";
import { makeAuthority } from "./harness/pki.ts";
import { addStorage, runWithStorage } from "./harness/storage.ts";

const { test } = needs("Linux", "root");

let scheduled: TestNode;
let node: TestNode;

beforeAll(() => {
  scheduled = asTemplate(runningNode(makeAuthority().issue()));
  expectSuccess(converge(scheduled, { bucket: "my-backups" }));
  addStorage(scheduled);
  scheduled.write("/fake/version", `{"etcdserver":"${VERSION}","etcdcluster":"3.4.0"}`);
});

beforeEach(() => {
  node = scheduled.copy();
});

describe("the last phase of an up", () => {
  /** Runs the phase, which must succeed, and returns the warnings that Pulumi would show. */
  function finishUp(): string[] {
    const values = { name: node.name, version: VERSION, members: declaredMembers(), instances: "1,2,3" };
    const command = [
      "python3",
      NODE_LIB_DIR,
      "membership",
      JSON.stringify(phaseDocument("membership", values)),
    ];
    const run = runWithStorage(node, command, { listening: LISTENING });
    expectSuccess(run);
    expect(run.stdout.trim().split("\n")).toHaveLength(3);
    expect(warningsIn(run.stderr, new Date(Date.now() + 1000))).toEqual([]);
    return warningsIn(run.stderr, new Date(Date.now() - 600_000));
  }

  test("warns with the fix if the first backup fails, and still succeeds", () => {
    node.write("/fake/storage/answer", "403 denied");
    expect(finishUp()).toEqual([
      expect.stringMatching(
        /^controller-0: backupBucket: the first backup to "my-backups" failed: .* add-iam-policy-binding .* systemctl start etcd-backup/,
      ),
    ]);
  });
});
