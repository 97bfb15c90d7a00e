import { readAnswer, requestScript } from "../../../client/controller.ts";
import { needs } from "../../needs.ts";
import { declaredMembers } from "./harness/cluster.ts";
import { asTemplate, type RunResult, type TestNode } from "./harness/node.ts";
import { expectSuccess, LISTENING, runningNode, VERSION } from "./harness/phases.ts";
import { type Certificates, makeAuthority } from "./harness/pki.ts";

const { test } = needs("Linux", "root");

/** What the command `reboot` sends to a controller. */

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
  const stdin = requestScript("reboot", {
    name: node.name,
    version: VERSION,
    members: declaredMembers(),
    holder: "reboot",
  });
  return node.run(["bash", "-s"], { stdin, listening: LISTENING });
}

const restarts = () => node.calls(/systemctl reboot/).length;

test("the VM reboots if all other members are healthy, and the reboot is marked as begun", () => {
  const run = reboot();
  expectSuccess(run);
  expect(readAnswer("reboot", run.stdout).answer).toBe("yes");
  expect(restarts()).toBe(1);
  expect(node.exists("/run/etcd-node/reboot-begun")).toBe(true);
});
