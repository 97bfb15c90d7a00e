import { Cluster, etcdctlFor } from "../e2e/harness/cluster.ts";
import { leaveAsLearner, untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";

const lab = new Lab();
const cluster = new Cluster(lab);

/** Runs etcdctl on a controller and returns its output. `ends` has the last octet of each endpoint's address. */
function etcdctl(host: string, ends: readonly number[], words: string): Promise<string> {
  const command = `${etcdctlFor(ends.map((end) => `10.240.0.${end}`))} ${words} 2>&1 || true`;
  return lab.onHost(host, "sh", "-c", command);
}

const ADD_LEARNER = "member add another --learner --peer-urls=https://10.240.0.16:2380";

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp();
  await leaveAsLearner(lab, "controller-1");
});
afterAll(() => lab.down());

test("a client with all endpoints never reaches a learner, which would reject its writes", async () => {
  expect(await etcdctl("controller-1", [11], "put key value")).toContain("not supported for learner");
  for (let write = 0; write < 20; write++)
    expect(await etcdctl("controller-0", [11, 10, 12], "put key value")).toBe("OK");
});

test("etcd refuses a second learner", async () => {
  expect(await etcdctl("controller-0", [10], ADD_LEARNER)).toContain("too many learner");
});

test("the next run opens the learner's client port, even if it was promoted in the meantime", async () => {
  const id = (await cluster.memberIds())["controller-1"];
  expect(await etcdctl("controller-0", [10], `member promote ${id}`)).toContain("promoted");
  expect(await etcdctl("controller-0", [11], "put key value")).toContain("deadline exceeded");
  await lab.mustUp();
  expect(await etcdctl("controller-0", [11], "put key value")).toBe("OK");
  await cluster.expectAsDeclared();
});

test("while a member is down, etcd refuses a new learner, and a removal that would lose the quorum", async () => {
  const id = (await cluster.memberIds())["controller-1"];
  await lab.onHost("controller-2", "systemctl", "stop", "etcd");
  await untilWell(lab, "controller-0");
  for (const change of [ADD_LEARNER, `member remove ${id}`])
    expect(await etcdctl("controller-0", [10], change)).toContain("unhealthy cluster");
  await lab.onHost("controller-2", "systemctl", "start", "etcd");
});

test("a removed member exits, also when it is started again, and can only come back as a new member", async () => {
  const id = (await cluster.memberIds())["controller-1"];
  // etcd refuses a removal until the members have been connected for five seconds.
  await lab.onHost("controller-0", "sh", "-c", `until ${etcdctlFor()} member remove ${id}; do sleep 1; done`);
  const untilExit = 'until [ "$(systemctl show etcd -p MainPID --value)" = 0 ]; do sleep 0.2; done';
  await lab.onHost("controller-1", "sh", "-c", `${untilExit}; systemctl start etcd; ${untilExit}`);
  await lab.mustUp({}, "--replace", "**::member-1-converge");
  await cluster.expectMembers(3);
  expect((await cluster.memberIds())["controller-1"]).not.toBe(id);
});
