import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TYPES } from "../../../../cli/guard/changes.ts";
import { type PreviewStep, readPreview, UNKNOWN_VALUE } from "../../../../cli/guard/preview.ts";
import { withStackFileCopy } from "../../../../cli/restore/stackFileCopy.ts";
import { CHANGES_TITLE, listed } from "../../../../core/plan/messages.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { NEW, OLD, urnOf, World } from "./world.ts";

const printed = capturedOutput();
const BUCKET = "gcp:storage/bucket:Bucket";

const inside = (op: string, type: string, name: string) => {
  const component = `etcd-on-gce:index:${name.startsWith("controller") ? "ControllerVm" : "Network"}$`;
  return { op, urn: urnOf(type.startsWith("gcp:compute") ? component + type : type, name), oldState: {} };
};
const outside = (op: string, type: string, inputs = {}) => ({
  op,
  urn: `urn:pulumi:prod::project::${type}::mine`,
  oldState: {},
  newState: { inputs },
});

function withPending(...pending: PreviewStep[]): World {
  return Object.assign(new World({}, {}, {}), { pending, resources: new Set(pending.map(({ urn }) => urn)) });
}

test.each([
  ["delete controller-2 (Instance)", inside("delete", TYPES.vm, "controller-2")],
  ["delete controller-2-data (Disk)", inside("delete", TYPES.disk, "controller-2-data")],
  ["replace controller-2-data (Disk)", inside("replace", TYPES.disk, "controller-2-data")],
  ["delete mine (Bucket)", outside("delete", BUCKET)],
  ["replace mine (Bucket)", outside("replace", BUCKET)],
  ["replace mine (Instance)", outside("replace", TYPES.vm, { script: UNKNOWN_VALUE })],
])("%s is listed, and needs --allow-deletions", async (line, step) => {
  const world = withPending(step);
  await expect(world.restore(OLD)).rejects.toThrow(line);
  expect([world.calls, printed()]).toEqual([[], expect.stringContaining(line)]);
  await world.restore(OLD, { allowDeletions: true });
  expect(world.last).toBe(OLD);
});

test.each([
  [
    "create controller-2-data (Disk)",
    ["delete", "create"].map((op) => inside(op, TYPES.disk, "controller-2-data")),
  ],
  ["update controller-2-data (Disk)", [inside("update", TYPES.disk, "controller-2-data")]],
  ["replace controller-2 (Instance)", [inside("replace", TYPES.vm, "controller-2")]],
  ["delete metrics (Firewall)", [inside("delete", TYPES.firewall, "metrics")]],
  ["replace mine (Bucket)", [outside("replace", BUCKET, { name: UNKNOWN_VALUE })]],
  ["no other setting or cloud resource", [outside("delete", "pulumi:providers:gcp")]],
])("%s is listed, and needs no flag", async (line, steps) => {
  await withPending(...steps).restore(OLD);
  expect(printed()).toContain(line);
});

test("another cluster's resources count as outside the cluster", async () => {
  const world = withPending(inside("replace", TYPES.vm, "green-controller-0"));
  world.resources.clear();
  await expect(world.restore(OLD)).rejects.toThrow("--allow-deletions");
});

test("changed settings are listed, and what the guard would refuse is a warning", async () => {
  const world = withPending(...(readPreview(require("../../../previews/open-to-world.json")).steps ?? []));
  world.diagnostics = [{ message: listed(CHANGES_TITLE, ["etcdVersion changes"]) }];
  await world.restore(OLD);
  expect(printed()).toMatch(/- etcdVersion changes\n.*\(Firewall\)\nwarning: .*0\.0\.0\.0\/0/s);
});

describe("a deletion in the checkout that takes up a restore", () => {
  async function killedBefore(step: string): Promise<World> {
    const world = await new World({}, {}, {}).killRestoreBefore(step);
    return Object.assign(world, { pending: [outside("delete", TYPES.disk)] });
  }

  test("is refused while etcd still serves", async () => {
    await expect((await killedBefore("disable-etcd 0")).restore()).rejects.toThrow("--allow-deletions");
  });

  test.each([
    ["up", true],
    ["outputs", false],
  ])("is refused after the stop, before %s, with the commands that still work", async (step, canAbort) => {
    const world = await killedBefore(step);
    for (const source of [undefined, OLD]) {
      world.calls.length = 0;
      const message = await world.restore(source, { stack: "prod" }).then(String, (error) => error.message);
      expect(message).toMatch(/delete mine \(Disk\).*etcd may be stopped/s);
      expect(message).toContain("`npx --no etcd-on-gce restore --stack prod --continue --allow-deletions`");
      expect([world.calls, message.includes("--abort")]).toEqual([[], canAbort]);
    }
    await world.restore(undefined, { allowDeletions: true });
    expect(world.last).toBe(OLD);
  });

  test("is refused without an offer to abort if the restore has only new disks", async () => {
    const world = new World("lost", "lost", "lost");
    await world.killRestoreBefore("restore phase 0");
    world.pending = [outside("delete", TYPES.disk)];
    const message = await world.restore().then(String, (error) => error.message);
    expect(message).toContain("--continue --allow-deletions");
    expect(message).not.toContain("--abort");
  });

  test("stays allowed in the advice of a restore that began with the flag", async () => {
    const world = Object.assign(withPending(outside("delete", BUCKET)), { failures: ["it failed"] });
    await expect(world.restore(OLD, { allowDeletions: true })).rejects.toThrow(
      /restore --continue --allow-deletions`, or abort it with `[^`]* --abort`/,
    );
  });

  test("is refused on a stack without a cluster, where nothing has been stopped", async () => {
    const world = Object.assign(new World(), { pending: [outside("delete", TYPES.disk)] });
    world.operator.configured = OLD;
    await expect(world.restore()).rejects.toThrow("--allow-deletions");
  });

  test("is refused for a restore of another source", async () => {
    await expect((await killedBefore("up")).restore(NEW, { ignoreSurvivors: true })).rejects.toThrow(
      "--allow-deletions",
    );
  });
});

test("the preview gets a temporary copy of the stack file that Pulumi would read", async () => {
  using project = mkdtempDisposableSync(join(tmpdir(), "etcd-project-"));
  for (const folder of ["stacks", "src"]) mkdirSync(join(project.path, folder));
  writeFileSync(join(project.path, "Pulumi.yml"), "stackConfigDir: stacks\n");
  writeFileSync(join(project.path, "stacks/Pulumi.blue.yml"), "the settings");
  const copy = await withStackFileCopy(join(project.path, "src"), "blue", async (path) => {
    expect(readFileSync(path, "utf8")).toBe("the settings");
    return path;
  });
  expect(existsSync(copy)).toBe(false);
});
