import { Lab } from "../e2e/harness/lab";
import { commentOnChange } from "../e2e/harness/pullRequest";

const lab = new Lab();

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp();
});
afterAll(() => lab.down());

/** The guard's exit code and comment for a real preview of the existing stack. */
function judge(settings: Record<string, string>, ...guardFlags: string[]): Promise<[number, string]> {
  return commentOnChange(lab, settings, { guardFlags });
}

test.each<[string, Record<string, string>]>([
  ["quotaBackendBytes", { quotaBackendBytes: "4294967296" }],
  ["machineType", { machineType: "e2-standard-4" }],
  ["image", { image: "projects/ubuntu-os-cloud/global/images/family/ubuntu-2204-lts" }],
  ["etcdVersion", { etcdVersion: "3.4.23" }],
  ["caTrusted", { "caTrusted[0]": "1", "caTrusted[1]": "2" }],
  ["controllerCount", { controllerCount: "5" }],
])("changing %s is safe, and the comment describes the change", async (name, settings) => {
  expect(await judge(settings)).toEqual([
    0,
    expect.stringMatching(new RegExp(`✅ .*Safe[^]*^- ${name} (adds |.* → )`, "m")),
  ]);
});

test.each<[string, string, Record<string, string>]>([
  ["sshReach", "changes how SSH reaches", { sshReach: "external", "sshSourceRanges[0]": "192.0.2.1/32" }],
  ["controllerCount", "removes members", { controllerCount: "1", etcdVersion: "3.4.23" }],
])("changing %s passes, but the comment asks for a second look", async (name, loss, settings) => {
  expect(await judge(settings)).toEqual([
    0,
    expect.stringMatching(new RegExp(`Take a second look: this run ${loss}[^]*^- ${name} .* → `, "m")),
  ]);
});

test.each<[string, Record<string, string>]>([
  ["networkName", { networkName: "other" }],
  ["dataDiskType", { dataDiskType: "pd-balanced" }],
])("changing %s is refused by the program, and cannot be overridden", async (name, settings) => {
  const override = "several-members-down:controller-0+controller-1+controller-2";
  const [status, comment] = await judge(settings, "--allow", override);
  expect([status, comment]).toEqual([
    1,
    expect.stringContaining("⛔ **Unsafe: the program refuses this run."),
  ]);
  expect(comment).toContain(name);
  expect(comment).toContain(
    `These overrides have no effect, because no guard rule applies to them: \`${override}\`.`,
  );
});

test("only acceptDataLoss allows replacing data disks, but the guard still accepts its override line", async () => {
  const settings = { dataDiskType: "pd-balanced" };
  const [, refused] = await judge(settings);
  const acceptDataLoss = /acceptDataLoss ([0-9a-f]{16})/.exec(refused)?.[1] ?? "";
  const override = "data-disk-replaced:controller-0";
  const [status, comment] = await judge({ ...settings, acceptDataLoss }, "--allow", override);
  expect([status, comment]).toEqual([0, expect.stringContaining("its data deleted")]);
  expect(comment).toContain("Take a second look: this run replaces data disks.");
});

test("an invalid setting makes the preview incomplete, and the comment names it", async () => {
  expect(await judge({ controllerCount: "4" })).toEqual([
    2,
    expect.stringContaining("- controllerCount: got 4"),
  ]);
});
