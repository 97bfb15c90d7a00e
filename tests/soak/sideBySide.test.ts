import { spawn } from "node:child_process";
import { signal } from "../../lab/hosts/signal.ts";
import { Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

const [mine, other] = [new Lab(), new Lab()];

afterAll(() => Promise.all([mine.down(), other.down()]));

const ids = async (lab: Lab) => Object.values(await new Cluster(lab).memberIds());

test("two labs run a cluster each, and taking one down does not affect the other", async () => {
  await Promise.all([mine.boot(), other.boot()]);
  await Promise.all([mine.mustUp(), other.mustUp({ etcdVersion: RECOMMENDED, controllerCount: "1" })]);
  expect(await ids(mine)).toEqual(SEED_IDS);
  expect(await ids(other)).toHaveLength(1);

  const members = () => new Cluster(mine).pids(controllers(3));
  const before = await members();
  expect((await other.must("down", "--all")).output).toContain(`${mine.dir} is still running`);
  expect([...(await other.leftovers()), ...other.processes()]).toEqual([]);
  expect(await members()).toEqual(before);
  await mine.must("etcdctl", "endpoint", "health", "--cluster");
});

test("`down --all` cleans up another lab whose processes were all killed, and keeps its files", async () => {
  const hosts = (await mine.must("status")).output;
  for (const pid of mine.processes()) signal(pid, "SIGKILL");
  await other.boot();
  // This process holds a copy of all mounts, as a third lab's engine would.
  const holder = spawn("unshare", ["--mount", "sleep", "60"]);
  expect((await other.must("down", "--all")).output).toContain(`${mine.dir} was abandoned`);
  expect(await mine.leftovers()).toEqual([]);
  holder.kill();

  await mine.boot();
  expect((await mine.must("status")).output.replace(/daemon \d+/, "")).toBe(hosts.replace(/daemon \d+/, ""));
  expect(await ids(mine)).toEqual(SEED_IDS);
});

test("`down` cleans up its own lab after all its processes were killed", async () => {
  for (const pid of mine.processes()) signal(pid, "SIGKILL");
  await mine.down();
});
