import { GitHubScene, POOL } from "./gitHubScene.ts";
import { containing } from "./outcome.ts";
import { accountNamed } from "./scene.ts";

let scene: GitHubScene;
beforeEach(() => {
  scene = new GitHubScene();
});

const UNREVIEWED = { unreviewed: true };

test.each([
  ["prod-eu", "PROD_EU"],
  ["QA.2", "QA_2"],
])(
  "the stack %s gets variables that end in %s, and environments with its own name",
  async (stack, suffix) => {
    scene.stack = stack;
    const { text, commands } = await scene.plan(UNREVIEWED);
    for (const environment of [`preview-${stack}`, `verify-${stack}`, stack])
      expect(commands.join("\n")).toContain(`${POOL}/attribute.environment/${environment}`);
    expect(text).toContain(`Add ${stack} to .github/stacks.json`);
    expect((await scene.setUp(UNREVIEWED)).variables).toEqual({
      [`GCP_WORKLOAD_IDENTITY_PROVIDER_${suffix}`]: `${POOL}/providers/github`,
      [`GCP_PREVIEW_SERVICE_ACCOUNT_${suffix}`]: accountNamed("etcd-preview"),
      [`GCP_VERIFY_SERVICE_ACCOUNT_${suffix}`]: accountNamed("etcd-verify"),
      [`GCP_UP_SERVICE_ACCOUNT_${suffix}`]: accountNamed("etcd-up"),
    });
    const again = await scene.plan(UNREVIEWED);
    expect([again.problems, again.text.includes("Set the variable")]).toEqual([[], false]);
  },
);

test("another listed stack's variables are found under the name that GitHub allows", async () => {
  scene.alsoDeployed = ["prod-eu"];
  expect((await scene.plan(UNREVIEWED)).warnings).toEqual(containing("prod-eu, which has no variables"));
  scene.variables.GCP_WORKLOAD_IDENTITY_PROVIDER_PROD_EU = "pool";
  expect((await scene.plan(UNREVIEWED)).warnings).not.toEqual(containing("which has no variables"));
});

test.each(["prod-eu", "prod.eu", "Prod_EU"])("%s is refused beside a listed prod_eu", async (stack) => {
  Object.assign(scene, { stack, alsoDeployed: ["prod_eu"] });
  await expect(() => scene.plan(UNREVIEWED)).rejects.toThrow(
    `${stack} and prod_eu would share the variables`,
  );
});

test("a stack that is not listed yet keeps its variables, and one that has none is no obstacle", async () => {
  scene.stack = "prod_eu";
  scene.otherStacks = { "prod-eu": { provider: { project: "other-project" } } };
  expect((await scene.plan(UNREVIEWED)).problems).toEqual([]);
  scene.variables.GCP_VERIFY_SERVICE_ACCOUNT_PROD_EU = "etcd-verify@other-project.iam.gserviceaccount.com";
  expect(await scene.plan(UNREVIEWED)).toMatchObject({
    isRefused: true,
    problems: containing("prod-eu and prod_eu would share the variables"),
  });
});

// The pool lets every branch claim an environment whose name begins with `preview-`.
test.each(["preview-eu", "Preview-dev", "verify-dev"])(
  "%s is refused, as the name of a job's environment",
  async (stack) => {
    scene.stack = stack;
    await expect(() => scene.plan(UNREVIEWED)).rejects.toThrow(/preview- or verify-.*another name/);
  },
);
