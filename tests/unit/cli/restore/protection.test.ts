import { type PreviewStep, UNKNOWN_VALUE } from "../../../../cli/guard/preview.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { step } from "../guard/steps.ts";
import { OLD, World } from "./world.ts";

// tests/soak/cases/protectedRestore.ts gets such previews from the real engine, and types the commands.

const printed = capturedOutput();
const SIZE = "bootDisk.initializeParams.size";
const bootDisk = (size: unknown) => ({ bootDisk: { initializeParams: { size } } });
const GCLOUD =
  "gcloud compute instances update controller-2 --project=my-project --zone=us-west1-c --no-deletion-protection";

/** The replacement of a VM whose boot disk has been grown to 30 GB. */
function grownVm({
  name = "controller-2",
  deletionProtection = true,
  size = 20 as unknown,
} = {}): PreviewStep {
  const outputs = { project: "my-project", zone: "us-west1-c", deletionProtection, ...bootDisk(30) };
  return {
    ...step("replace", "vm", name, { new: { ...bootDisk(size), metadata: UNKNOWN_VALUE }, outputs }),
    detailedDiff: { [SIZE]: { kind: "update-replace" }, metadata: { kind: "update" } },
  };
}
const UNPROTECT = `pulumi state unprotect '${grownVm().urn}'`;

/** @param withProtectOption whether the engine fails the preview for these steps. */
function worldWith(pending: PreviewStep[], withProtectOption = false, world = new World({}, {}, {})): World {
  const diagnostics = (withProtectOption ? pending : []).map(({ urn }) => ({
    severity: "error",
    urn,
    message: `error: unable to replace resource "${urn}"\nas it is currently marked for protection. Remove the \`protect\` flag\n`,
  }));
  for (const { urn } of pending) world.resources.add(urn);
  return Object.assign(world, { pending, diagnostics });
}

async function refusalIn(world: World): Promise<{ message: string; commands: string[] }> {
  const message = await world.restore(OLD, { allowDeletions: true }).then(String, (error) => error.message);
  expect([message, world.calls]).toEqual([expect.stringMatching(/^nothing was changed: /), []]);
  return { message, commands: message.match(/(?<=^ {2})(gcloud|pulumi) .*/gm) ?? [] };
}

test.each([
  ["both protections", true, true, [GCLOUD, UNPROTECT]],
  ["only Compute Engine's protection", true, false, [GCLOUD]],
  ["only Pulumi's protection", false, true, [UNPROTECT]],
])(
  "replacing a VM with %s is refused with the cause and the commands",
  async (_what, deletionProtection, withProtectOption, expected) => {
    const { message, commands } = await refusalIn(
      worldWith([grownVm({ deletionProtection })], withProtectOption),
    );
    expect(message).toContain(
      `- controller-2 would be replaced, because its ${SIZE} is 30, but this checkout asks for 20\n`,
    );
    expect(message).not.toContain("`protect` flag");
    expect(commands).toEqual(expected.map((command) => expect.stringContaining(command)));
  },
);

test("a provider's reasons count if it gives no detailed diff, and their values are not quoted", async () => {
  const replaced = { ...grownVm({ size: "hunter2" }), detailedDiff: null, replaceReasons: ["bootDisk"] };
  const { message } = await refusalIn(worldWith([replaced]));
  expect(message).toContain("because its bootDisk differs");
  expect(message).not.toContain("hunter2");
});

test.each([
  [
    "a VM that is deleted",
    [step("delete", "vm", "controller-2", { outputs: { deletionProtection: true } })],
    false,
  ],
  ["another cluster's VM", [grownVm({ name: "green-controller-2" })], false],
  ["a data disk", [grownVm(), step("replace", "disk", "controller-2-data")], true],
])("the refusal for %s has no command to paste", async (_what, pending, withProtectOption) => {
  const { message, commands } = await refusalIn(worldWith(pending, withProtectOption));
  expect([message, commands]).toEqual([expect.stringMatching(/revert it.*#deletion-protection/s), []]);
});

test("a replacement that only an unknown input causes may not happen, so it is a warning", async () => {
  const world = worldWith([grownVm({ size: UNKNOWN_VALUE })]);
  await world.restore(OLD);
  expect([world.last, printed()]).toEqual([
    OLD,
    expect.stringMatching(/warning: controller-2 is protected .*#deletion-protection/),
  ]);
});

test("a VM that was unprotected by hand is replaced", async () => {
  const world = worldWith([grownVm({ deletionProtection: false })]);
  await world.restore(OLD);
  expect([world.last, printed()]).toEqual([OLD, expect.not.stringContaining("protected")]);
});

test("a preview that fails for another reason keeps Pulumi's error", async () => {
  const world = worldWith([grownVm()]);
  world.diagnostics = [{ severity: "error", message: "Error 403" }];
  await expect(world.restore(OLD)).rejects.toThrow(/^Error 403$/);
});

describe("--continue", () => {
  const killedBefore = async (call: string) =>
    worldWith([grownVm()], false, await new World({}, {}, {}).killRestoreBefore(call));

  test("is refused while etcd still serves", async () => {
    const world = await killedBefore("disable-etcd 0");
    await expect(world.restore()).rejects.toThrow(GCLOUD);
    expect(world.hasQuorum()).toBe(true);
  });

  test("says that etcd is stopped if Pulumi's own protection fails the preview", async () => {
    const world = worldWith([grownVm()], true, await new World({}, {}, {}).killRestoreBefore("up"));
    const message = await world.restore().then(String, (error) => error.message);
    expect(message).toContain(UNPROTECT);
    expect(message).toMatch(/etcd may be stopped.*restore --abort/);
  });

  test.each(["up", "outputs"])("only warns after the stop, before %s", async (call) => {
    const world = await killedBefore(call);
    await world.restore();
    expect([world.last, printed()]).toEqual([OLD, expect.stringContaining(GCLOUD)]);
  });
});
