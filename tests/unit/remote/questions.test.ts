import { questionScript } from "../../../components/controllerQuestions";
import { actions } from "./harness/actions";
import { declaredMembers, SEED, takeDown } from "./harness/cluster";
import { asTemplate, ETCD_ENV, type TestNode } from "./harness/node";
import { converge, expectFailure, expectSuccess, LISTENING, runningNode, VERSION } from "./harness/phases";
import { makeAuthority } from "./harness/pki";

// The program's questions, and the lock, through etcdctl and systemctl. tests/python has the rule's own cases.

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

function ask(question: string, document: object, listening = LISTENING) {
  const run = node.run(["bash", "-s"], { stdin: questionScript(question, document), listening });
  expectSuccess(run);
  return JSON.parse(run.stdout);
}

const asked = (count = 3) => ({ name: node.name, version: VERSION, members: declaredMembers(count) });
const mayStop = (count = 3) =>
  ask("may-stop", { ...asked(count), target: node.name, holder: "first", deletesData: false });

describe("may-stop", () => {
  test("takes the lock, and only its holder releases it", () => {
    expect(mayStop()).toMatchObject({ answer: "yes", warning: "" });
    expect(actions(node)).toEqual([]);
    ask("unlock", { holder: "second" });
    expect(node.read(LOCK)).toBe(`${CLUSTER_ID}:first`);
    ask("unlock", { holder: "first" });
    expect(node.exists(LOCK)).toBe(false);
  });

  test("waits for another holder, but not for one from before a restore", () => {
    node.write(LOCK, `${CLUSTER_ID}:second`);
    expect(mayStop()).toMatchObject({ answer: "wait", reasons: [expect.stringContaining("(second)")] });
    node.write(LOCK, "abc:second");
    expect(mayStop().answer).toBe("yes");
  });

  test("waits if another tool writes the lock between its read and its write", () => {
    node.write("/fake/cluster/loses-txn", "");
    expect(mayStop().answer).toBe("wait");
  });

  test.each(["etcdserver: mvcc: database space exceeded", "etcdserver: permission denied"])(
    "goes on without the lock after %s, and says so",
    (error) => {
      node.write("/fake/cluster/refuses-txn", error);
      expect(mayStop()).toMatchObject({
        answer: "yes",
        warning: expect.stringContaining("without the lock"),
      });
    },
  );

  test("counts the members that etcd lists, although only one is declared", () => {
    takeDown(node, SEED[2].ip);
    expect(mayStop(1).reasons).toEqual([`MEMBER_UNHEALTHY: https://${SEED[2].ip}:2379 is not healthy`]);
    expect(node.exists(LOCK)).toBe(false);
  });
});

describe("a restart", () => {
  beforeEach(() => node.declare(`${ETCD_ENV}ETCD_PRE_VOTE=true\n`));

  test("holds the lock until its member is healthy again", () => {
    expectSuccess(converge(node));
    const order = node
      .calls(/ txn$|^systemctl restart|endpoint health/)
      .map((call) => call.split(" ").at(-1));
    expect(order.join(" ")).toMatch(/txn (health )+etcd (health )+txn$/);
    expect(node.exists(LOCK)).toBe(false);
  });

  test("waits for another holder, and gives up without restarting", () => {
    node.write(LOCK, `${CLUSTER_ID}:reboot`);
    expectFailure(converge(node), "STOP_IN_PROGRESS");
    expect(actions(node)).toEqual([]);
  });
});

test.each<[string, Record<string, string>, readonly string[], string]>([
  ["a healthy member", {}, LISTENING, "serving"],
  ["a member that lags behind", { "/fake/cluster/applied@10.240.0.10": "100" }, LISTENING, "unhealthy"],
  ["a stopped member", { "/fake/etcd-state": "failed\n" }, LISTENING, "stopped"],
  ["a member that fails at each start", { "/fake/sub-state": "auto-restart\n" }, LISTENING, "stopped"],
  ["a member without a majority", { "/fake/etcd-state": "activating\n" }, [], "no-quorum"],
])("member-state of %s", (_, files, listening, state) => {
  for (const [path, text] of Object.entries(files)) node.write(path, text);
  expect(ask("member-state", asked(), listening)).toEqual({
    state,
    hasData: true,
    hasServed: true,
    restoredFrom: "",
  });
});

test("may-restore says yes only while etcd is stopped everywhere, also on a VM that is new", () => {
  const no = { answer: "no", reasons: expect.arrayContaining([expect.stringMatching(/^ETCD_RUNS/)]) };
  expect(ask("may-restore", asked(), [])).toMatchObject(no);
  node.write("/fake/etcd-state", "inactive\n");
  node.remove("/etc/etcd");
  expect(ask("may-restore", asked())).toMatchObject(no);
  expect(ask("may-restore", asked(), []).answer).toBe("yes");
});
