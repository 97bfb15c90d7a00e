import { readAnswer, requestScript } from "../../../client/controller.ts";
import type { Request } from "../../../client/requests.ts";
import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { needs } from "../../needs.ts";
import { actions } from "./harness/actions.ts";
import { declaredMembers } from "./harness/cluster.ts";
import { asTemplate, type TestNode } from "./harness/node.ts";
import { expectSuccess, LISTENING, OTHERS, runningNode, VERSION } from "./harness/phases.ts";
import { makeAuthority } from "./harness/pki.ts";

// The program's questions, and the lock, through etcdctl and systemctl. tests/python has the rule's own cases.

const { test } = needs("Linux", "root");

const LOCK = "/fake/cluster/lock";
const CLUSTER_ID = "ef37ad9dc622abac";

let running: TestNode;
let node: TestNode;

beforeAll(() => {
  running = asTemplate(runningNode(makeAuthority().issue()));
});

beforeEach(() => {
  node = running.copy();
});

function ask(question: Request, document: object, listening = LISTENING) {
  const run = node.run(["bash", "-s"], { stdin: requestScript(question, document), listening });
  expectSuccess(run);
  return readAnswer(question, run.stdout);
}

const asked = (count = 3) => ({ name: node.name, version: VERSION, members: declaredMembers(count) });
const mayStop = (count = 3) =>
  ask("may-stop", {
    ...asked(count),
    target: node.name,
    holder: "first",
    deletesData: false,
    expectsStop: true,
  });

describe("may-stop", () => {
  test("takes the lock, and only its holder releases it", () => {
    expect(mayStop()).toMatchObject({ answer: "yes", warning: "" });
    expect(actions(node)).toEqual([]);
    ask("unlock", { ...asked(), holder: "second" });
    expect(node.read(LOCK)).toBe(`${CLUSTER_ID}:first`);
    ask("unlock", { ...asked(), holder: "first" });
    expect(node.exists(LOCK)).toBe(false);
  });
});

test("a request that fails prints its code and its message instead of an answer", () => {
  const run = node.run(["bash", "-s"], { stdin: requestScript("unlock", asked()) });
  expect([run.code, JSON.parse(run.stdout)]).toEqual([
    1,
    { error: { code: "OPTIONS_MISMATCH", message: expect.stringContaining("holder") } },
  ]);
});

test("etcdctl's variables in the login's environment are ignored", () => {
  const stdin = requestScript("member-state", asked());
  const run = node.run(["env", "ETCDCTL_CACERT=/etc/etcd/ca.pem", "bash", "-s"], {
    stdin,
    listening: LISTENING,
  });
  expect(readAnswer("member-state", run.stdout)).toMatchObject({ state: "serving" });
});

test("advance-log asks the other members, and needs nothing of the installed program, which may be older", () => {
  expectSuccess(node.run(["rm", "-r", NODE_LIB_DIR]));
  expect(ask("advance-log", asked())).toEqual({});
  for (const address of OTHERS)
    expect(node.calls().join("\n")).toMatch(new RegExp(`${address}.* alarm list`));
});
