import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { CALLER, Failure, REPOSITORY } from "../../../cannedGitHub/state.ts";
import { Workplace } from "../../../cannedGitHub/workplace.ts";
import { PULUMI_CLOUD } from "../../../cannedGoogle/quickPulumi.ts";
import { shortcuts } from "../../../cannedGoogle/shortcuts.ts";
import { INIT } from "../../../cannedGoogle/world.ts";
import { envFileAfterInit } from "../../../stacks/envFile.ts";

const world = new Workplace("quick");
beforeEach(() => world.logInAsOwner());

async function expectRefused(command: string, exitCode: number, reason: string): Promise<void> {
  const ended = await world.laptop.type(`${command} --force`);
  expect([ended.exitCode, ended.all, world.changes]).toEqual([exitCode, expect.stringContaining(reason), []]);
}

const DEV = `${INIT} --github ${REPOSITORY} --unreviewed`;

describe("init refuses", () => {
  test.each([
    ["--github a/b --reviewer alice --unreviewed", "cannot be used with"],
    ["--github a/b --safe-only --unreviewed", "cannot be used with"],
  ])("%s", (flags, reason) => expectRefused(`${INIT} ${flags}`, 2, reason));

  test.each([
    ["in Pulumi Cloud", PULUMI_CLOUD, {}],
    ["with a passphrase", "file://~", { encryptionsalt: "v1:salt" }],
  ])("a stack %s", (_, backend, fields) => {
    world.laptop.pulumi.login = backend;
    world.laptop.pulumi.stacks.push({ backend, name: "dev", resourceCount: 0 });
    world.laptop.editStackFile({}, fields);
    return expectRefused(DEV, 2, "the workflows need the state in a bucket");
  });

  test.each([false, true])(
    "the state bucket of a stack that no workflow names, with stackConfigDir: %s",
    async (hasDir) => {
      world.listStacks({ dev: true });
      world.editFile("Pulumi.prod.yaml", (text) => `${text}  gcp:project: my-dev-project\n`);
      writeFileSync(join(world.laptop.fork, "Pulumi.prod.env"), envFileAfterInit("my-dev-project"));
      if (hasDir) {
        world.editFile("Pulumi.yaml", (text) => `stackConfigDir: stacks\n${text}`);
        await world.laptop.must("mkdir stacks && mv Pulumi.dev.yaml Pulumi.prod.yaml stacks/");
      }
      await expectRefused(`${DEV} --bucket my-dev-project-pulumi`, 2, "could read the state of prod");
      if (!hasDir) await world.laptop.must(DEV);
    },
  );

  test("a repository that does not exist, or that is not the caller's, or has another default branch", async () => {
    await expectRefused(DEV.replace(REPOSITORY, "my-org/other"), 1, "repos/my-org/other: Not Found");
    world.github.defaultBranch = "master";
    await expectRefused(DEV, 1, "is master");
    Object.assign(world.github.people[CALLER] ?? {}, { access: "write" });
    await expectRefused(DEV, 1, "not an administrator");
  });
});

test("only --github needs gh", async () => {
  shortcuts.delete("gh");
  writeFileSync(
    join(world.laptop.home, "bin/gh"),
    "#!/bin/sh\ntouch ~/fork/called\necho 'run gh auth login' >&2\nexit 4\n",
  );
  await world.laptop.must(INIT);
  expect(() => world.laptop.read("called")).toThrow("ENOENT");
  world.forgetChanges();
  await expectRefused(DEV, 1, "gh auth login");
});

test("without --yes and a terminal, init lists the grants among its changes, and makes none", async () => {
  const { exitCode, stderr } = await world.laptop.type(world.command("prod", "--reviewer alice"));
  expect([exitCode, world.changes]).toEqual([2, []]);
  expect(stderr).toContain("- Let jobs in the environment prod log in as etcd-up");
});

test("variables are found on any page and in the organisation, and a wrong one is corrected", async () => {
  const { github } = world;
  for (let number = 0; number < 60; number++) github.variables[`OTHER_${number}`] = "x";
  await setUpByHand(world, ["dev"]);
  const right = { ...github.variables };
  github.organisationVariables.GCP_VERIFY_SERVICE_ACCOUNT_DEV = right.GCP_VERIFY_SERVICE_ACCOUNT_DEV ?? "";
  delete github.variables.GCP_VERIFY_SERVICE_ACCOUNT_DEV;
  expect((await world.audit("dev", "--unreviewed")).commands).toEqual([]);

  github.organisationVariables.GCP_VERIFY_SERVICE_ACCOUNT_DEV = "other";
  github.variables.GCP_UP_SERVICE_ACCOUNT_DEV = "other";
  github.environment("dev").variables.GCP_UP_SERVICE_ACCOUNT_DEV = "other";
  const { problems } = await world.audit("dev", "--unreviewed");
  expect(problems).toEqual([expect.stringContaining("dev overrides GCP_UP_SERVICE_ACCOUNT_DEV")]);
  await world.repair(problems);
  await world.laptop.must(DEV);
  expect(github.variables).toEqual(right);
});

test("Actions is turned on with its limits, and so are the workflows", async () => {
  const { github } = world;
  const limits = { allowed_actions: "selected", sha_pinning_required: true };
  github.actions = { enabled: false, ...limits };
  expect(await world.laptop.must(DEV)).not.toContain("does not list");
  expect(github.actions).toEqual({ enabled: true, ...limits });
  expect(Object.values(github.workflows)).toEqual(Array(4).fill("active"));
});

const NO_PERMISSION = "Resource not accessible by personal access token";
const RATE_LIMIT = "API rate limit exceeded for user ID 1.";

test.each([
  ["environments/dev/variables", NO_PERMISSION, "Environments"],
  ["actions/organization-variables", NO_PERMISSION, "Variables"],
  ["environments/dev/variables", RATE_LIMIT, "wait"],
])("%s are not checked after the answer: %s", async (path, message, fix) => {
  world.github.onRequest = (line) => {
    if (line === `GET ~/${path}`) throw new Failure(403, message);
  };
  const { exitCode, notChecked } = await world.audit("dev", "--unreviewed");
  expect([exitCode, notChecked.join()]).toEqual([0, expect.stringMatching(`${path}.*\n.*${fix}`)]);
});

test.each([
  [403, RATE_LIMIT, "wait until"],
  [429, "You have exceeded a secondary rate limit.", "wait until"],
  [403, NO_PERMISSION, "fine-grained token"],
  [401, "Bad credentials", "gh auth login"],
  [502, "Server Error", "githubstatus"],
  [404, "Not Found", "the repository's name"],
])("the advice fits HTTP %i: %s", async (status, message, fix) => {
  world.github.onRequest = () => {
    throw new Failure(status, message);
  };
  const { problems } = await world.audit("dev", "--unreviewed");
  expect(problems).toEqual([expect.stringMatching(`\n.*${fix}.*run init again`)]);
});

test("the reviewers become the code owners, unless the repository has some", async () => {
  const init = () => world.mustInit("prod", "--reviewer alice --reviewer you");
  expect(await init()).toContain("echo '* @alice @you' >.github/CODEOWNERS");
  await world.laptop.must("touch CODEOWNERS");
  expect(await init()).not.toContain("CODEOWNERS &&");
});

test("a stack is added to the list once, before the reviewed ones, and an entry is never widened", async () => {
  world.listStacks({ prod: false });
  await world.laptop.must(`${DEV}\n${DEV}`);
  await world.mustInit("prod");
  expect(JSON.parse(world.laptop.read(".github/stacks.json"))).toEqual([
    { stack: "dev", deploy: true },
    { stack: "prod", deploy: false },
  ]);
  expect(world.laptop.read(".github/workflows/up.yml").match(/stack: .*/g)).toEqual(['stack: "dev"']);
  expect(world.grants()).toEqual(["verify attribute.environment/verify-prod"]);
});
