import { readdirSync } from "node:fs";
import { join } from "node:path";
import { ROOT, read } from "../../repository.ts";
import { GitHubScene, onGitHub, sentTo, TEAM } from "./gitHubScene.ts";
import { containing } from "./outcome.ts";

let scene: GitHubScene;
beforeEach(async () => {
  scene = await new GitHubScene().protect([TEAM]).setUp();
});

test("a workflow that GitHub disabled is enabled, and one that a person disabled is not", async () => {
  Object.assign(scene.workflows, { "up.yml": "disabled_manually", "nightly.yml": "disabled_inactivity" });
  const outcome = await scene.run();
  expect(outcome.text).toMatch(/warning .*someone has disabled up.yml/);
  expect(onGitHub(outcome)).toEqual(containing("nightly.yml/enable"));
});

test("if GitHub lists no workflow while Actions is off, init turns it on with its limits, and asks for another run", async () => {
  const limits = { allowed_actions: "selected", sha_pinning_required: true };
  const outcome = await Object.assign(scene, { actions: { enabled: false, ...limits }, workflows: {} }).run();
  expect(sentTo(outcome, "actions/permissions")).toEqual([{ enabled: true, ...limits }]);
  expect(outcome.text).toMatch(/does not list .*\n.*run init again/);
});

test("the user is told of what stays with them: runners, and an environment in another case", async () => {
  Object.assign(scene.protection.up.found ?? {}, { name: "Dev" });
  const { text } = await scene.set({ sshReach: "internal" }).run();
  expect(text).toContain("github-actions.md#runners");
  expect(text).toMatch(/warning .*dev is spelled Dev/);
});

test.each([
  ["local_only", "warnings"],
  ["selected", "notChecked"],
] as const)(
  "with allowed_actions %s, the audit names every action that the workflows use",
  async (value, status) => {
    const used = readdirSync(join(ROOT, ".github"), { recursive: true, encoding: "utf8" })
      .filter((file) =>
        /(actions\/pulumi\/action|workflows\/(preview|up|up-stack|nightly|test))\.yml$/.test(file),
      )
      .flatMap((file) => read(`.github/${file}`).match(/(?<=uses: )[\w/-]+@/g) ?? []);
    scene.actions = { enabled: true, allowed_actions: value };
    const audit = await scene.audit();
    expect([audit.problems, audit[status].join().match(/[\w/-]+@(?=\*)/g)]).toEqual([
      [],
      [...new Set(used)].sort(),
    ]);
  },
);
