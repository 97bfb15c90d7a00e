import { restartScript } from "../../../cli/commands/reboot";
import { declaredMembers } from "./harness/cluster";
import { asTemplate, type RunResult, type TestNode } from "./harness/node";
import { expectSuccess, LISTENING, runningNode, VERSION } from "./harness/phases";
import { type Certificates, makeAuthority } from "./harness/pki";

/** What `npm run reboot` sends to a controller. */

let certificates: Certificates;
let running: TestNode;
let node: TestNode;

beforeAll(() => {
  certificates = makeAuthority().issue();
  running = asTemplate(runningNode(certificates));
});

beforeEach(() => {
  node = running.copy();
  node.write("/run/reboot-required", "");
});

function reboot(): RunResult {
  const stdin = restartScript({
    controller: node.name,
    ip: node.ip,
    instanceId: "100",
    version: VERSION,
    sha256: "",
    initialCluster: declaredMembers(),
    backupBucket: "",
    files: {},
    certificates,
    install: "member-0-install",
  });
  return node.run(["bash", "-s"], { stdin, listening: LISTENING });
}

const restarts = () => node.calls(/systemctl reboot/).length;

test("the VM reboots if all other members are healthy, and the reboot is marked as begun", () => {
  expectSuccess(reboot());
  expect(restarts()).toBe(1);
  expect(node.exists("/run/etcd-node/reboot-begun")).toBe(true);
});
