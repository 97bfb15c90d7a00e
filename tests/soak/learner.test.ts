import { Cluster, etcdctlFor } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";

const lab = new Lab();
const cluster = new Cluster(lab);

/** Kills a join just before it promotes the learner. A phase runs every program through `timeout`, which this wraps. */
const KILLING_TIMEOUT = `#!/bin/sh
case "$*" in *" member promote "*) rm "$0"; kill -9 $PPID; exit 1 ;; esac
exec /usr/bin/timeout "$@"`;

/** Runs etcdctl on a controller and returns its output. `ends` has the last octet of each endpoint's address. */
function etcdctl(host: string, ends: readonly number[], words: string): Promise<string> {
  const command = `${etcdctlFor(ends.map((end) => `10.240.0.${end}`))} ${words} 2>&1 || true`;
  return lab.onHost(host, "sh", "-c", command);
}

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp();
  await lab.must("wipe", "controller-1");
  const plant = 'echo "$0" >/usr/local/bin/timeout; chmod +x /usr/local/bin/timeout';
  await lab.onHost("controller-1", "sh", "-c", plant, KILLING_TIMEOUT);
  await lab.upRefused({}, "--replace", "**::member-1-converge");
});
afterAll(() => lab.down());

test("a client with all endpoints never reaches a learner, which would reject its writes", async () => {
  expect(await etcdctl("controller-1", [11], "put key value")).toContain("not supported for learner");
  for (let write = 0; write < 20; write++)
    expect(await etcdctl("controller-0", [11, 10, 12], "put key value")).toBe("OK");
});

test("the next run opens the learner's client port, even if it was promoted in the meantime", async () => {
  const id = (await cluster.memberIds())["controller-1"];
  expect(await etcdctl("controller-0", [10], `member promote ${id}`)).toContain("promoted");
  expect(await etcdctl("controller-0", [11], "put key value")).toContain("deadline exceeded");
  await lab.mustUp();
  expect(await etcdctl("controller-0", [11], "put key value")).toBe("OK");
  await cluster.expectAsDeclared();
});
