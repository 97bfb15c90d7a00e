import { capturedOutput, HEALTHY } from "../commands/fakeControllers.ts";
import { Operator } from "./operator.ts";
import { NEW, OLD, World } from "./world.ts";

capturedOutput();
const printed = () => jest.mocked(process.stderr.write).mock.calls.join("");
const running = () => new World({ role: "leader" }, { role: "follower" }, { role: "follower" });

test("a follower reads the backup, and the grant is revoked while etcdctl still runs", async () => {
  const world = running();
  const { promise, resolve } = Promise.withResolvers<number>();
  world.runEtcdctl = () => promise;
  world.operator.after = (call) => call === "revoke" && resolve(5);
  expect(await world.operator.read(OLD)).toBe(5);
  expect(world.calls).toEqual([`read ${OLD} on 1`, "grant", `read ${OLD} on 1`, "revoke"]);
});

test("access that a restore or the user has granted is left alone", async () => {
  const world = Object.assign(running(), { canRead: true });
  await world.operator.read("latest", "controller-2");
  expect([world.calls, world.canRead]).toEqual([[`read ${NEW} on 2`], true]);
});

test("the next read points out the grant of a tool that was killed", async () => {
  const world = running();
  await world.operator.read(OLD);
  expect(printed()).not.toContain("remove-iam-policy-binding");
  world.operator.after = (call) => (world.operator.isKilled ||= call === "grant");
  await expect(world.operator.read(OLD)).rejects.toThrow("killed");
  await new Operator(world).read(OLD);
  expect(printed()).toMatch(/can still read gs:\/\/bucket.* remove-iam-policy-binding/);
});

test("a grant that another reader revokes in the meantime is made again", async () => {
  const world = Object.assign(running(), { canRead: true, propagation: 1 });
  world.operator.after = (call) => {
    if (call === "pause") world.canRead = false;
  };
  expect(await world.operator.read(OLD)).toBe(0);
  expect(world.calls.filter((call) => !call.startsWith("read"))).toEqual(["pause", "grant", "revoke"]);
});

test("a grant is revoked if Ctrl-C ends gcloud after it has changed the policy", async () => {
  const world = running();
  world.operator.after = (call) => {
    if (call !== "grant") return;
    world.operator.interrupt.abort(new Error("Interrupted"));
    throw new Error("gcloud was stopped");
  };
  await expect(world.operator.read(OLD)).rejects.toThrow("gcloud was stopped");
  expect(world.canRead).toBe(false);
});

test.each([
  ["the only member", new World({ role: "leader" }), 0],
  ["the only controller that answers", new World("lost", "lost", {}), 2],
  [
    "a controller with data, rather than a new VM",
    new World({ data: "absent" }, {}, "lost", "lost", "lost"),
    1,
  ],
])("%s reads the backup", async (_, world, index) => {
  await world.operator.read(OLD);
  expect(world.calls[0]).toBe(`read ${OLD} on ${index}`);
});

test.each([
  [running(), OLD.replace("T11", "T10"), undefined, "does not exist"],
  [running(), OLD, "controller-7", "--on: got controller-7; the stack has controller-0"],
  [new World({}, "lost", {}), OLD, "controller-1", "controller-1 could not be reached"],
  [new World("lost"), OLD, undefined, "needs a controller that answers"],
  [Object.assign(running(), { backupBucket: "" }), "latest", undefined, "no backupBucket"],
])("refusal %# comes before any grant", async (world, source, on, message) => {
  await expect(world.operator.read(source, on)).rejects.toThrow(message);
  expect(world.calls).toEqual([]);
});

test("`latest` of a cluster that has started over names the last backup from before", async () => {
  const world = running();
  world.objects.push(
    NEW.replace("bucket/", "bucket/origins/").replace(".db", ".started-empty-20260131T113000Z"),
  );
  await world.operator.read("latest");
  expect(world.calls[0]).toBe(`read ${NEW} on 1`);
  expect(printed()).toMatch(new RegExp(`warning: the cluster started empty .* --backup ${OLD}`));
});

test("`latest` warns of a backup that may be another cluster's", async () => {
  const backups = { ...HEALTHY.backups, last: OLD.replace("controller-0", "controller-1") } as never;
  await new World({}, { backups }, {}).operator.read("latest");
  expect(printed()).toContain("warning: no member has a record of the newest backup");
});
