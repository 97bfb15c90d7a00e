import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setUpByHand } from "../../../cannedGitHub/byHand.ts";
import { CALLER, Failure, REPOSITORY } from "../../../cannedGitHub/state.ts";
import { accountOf, Workplace } from "../../../cannedGitHub/workplace.ts";
import { PULUMI_CLOUD } from "../../../cannedGoogle/quickPulumi.ts";
import { shortcuts } from "../../../cannedGoogle/shortcuts.ts";
import { INIT } from "../../../cannedGoogle/world.ts";
import { ROOT, read } from "../../repository.ts";

const world = new Workplace("quick");
beforeEach(() => world.logInAsOwner());

async function expectRefused(command: string, exitCode: number, reason: string): Promise<void> {
  const ended = await world.laptop.type(`${command} --force`);
  expect([ended.exitCode, ended.all, world.changes]).toEqual([exitCode, expect.stringContaining(reason), []]);
}

const DEV = `${INIT} --github ${REPOSITORY} --unreviewed`;

describe("init refuses", () => {
  test.each([
    ["--github 'a/b;touch x'", "write OWNER/REPO"],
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

  test("two stacks in one project, or with one state bucket or key", async () => {
    world.editFile("Pulumi.prod.yaml", (text) => `${text}  gcp:project: my-prod-project\n`);
    await expectRefused(`${DEV} --bucket my-prod-project-pulumi`, 2, "could read the state of prod");
    const key = "projects/shared/locations/us/keyRings/pulumi/cryptoKeys/etcd";
    world.editFile("Pulumi.prod.yaml", (text) => `secretsprovider: gcpkms://${key}\n${text}`);
    await expectRefused(`${DEV} --kms-key ${key}`, 2, "could decrypt the secrets of prod");
    world.editFile("Pulumi.prod.yaml", (text) => text.replace("my-prod-project", "my-dev-project"));
    await expectRefused(DEV, 2, "dev and prod would share the accounts");
  });

  test("the state bucket of a stack that no workflow names", async () => {
    world.listStacks({ dev: true });
    world.editFile("Pulumi.prod.yaml", (text) => `${text}  gcp:project: my-dev-project\n`);
    world.editFile("Pulumi.prod.env", (text) => text.replace("my-prod-project", "my-dev-project"));
    await expectRefused(DEV, 2, "could read the state of prod");
    await world.laptop.must(`${DEV} --bucket my-dev-project-own`);
  });

  test("the state bucket of such a stack, if the stack files have a directory of their own", async () => {
    world.listStacks({ dev: true });
    world.editFile("Pulumi.prod.yaml", (text) => `${text}  gcp:project: my-dev-project\n`);
    world.editFile("Pulumi.prod.env", (text) => text.replace("my-prod-project", "my-dev-project"));
    world.editFile("Pulumi.yaml", (text) => `stackConfigDir: stacks\n${text}`);
    await world.laptop.must("mkdir stacks && mv Pulumi.dev.yaml Pulumi.prod.yaml stacks/");
    await expectRefused(DEV, 2, "could read the state of prod");
  });

  test("a project whose accounts another stack's variables name", () => {
    world.github.variables.GCP_UP_SERVICE_ACCOUNT_STAGING = accountOf("up", "dev");
    return expectRefused(DEV, 1, "GCP_UP_SERVICE_ACCOUNT_STAGING shows that another stack");
  });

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

test("a workflow that GitHub disabled is enabled, and one that a person disabled is not", async () => {
  const { workflows } = world.github;
  Object.assign(workflows, { "up.yml": "disabled_manually", "nightly.yml": "disabled_inactivity" });
  expect(await world.laptop.must(`${DEV} --force`)).toMatch(/warning .*someone has disabled up.yml/);
  expect(workflows).toMatchObject({ "up.yml": "disabled_manually", "nightly.yml": "active" });
});

test.each([true, false])(
  "Actions is turned on with its limits, if workflows are listed while it is off: %s",
  async (isListed) => {
    const { github } = world;
    github.doubts.listsWorkflowsWhileOff = isListed;
    github.actions = { enabled: false, allowed_actions: "selected", sha_pinning_required: true };
    const output = await world.laptop.must(DEV);
    expect(github.actions).toEqual({
      enabled: true,
      allowed_actions: "selected",
      sha_pinning_required: true,
    });
    expect(/does not list .*\n.*run init again/.test(output)).toBe(!isListed);
    if (!isListed) await world.laptop.must(DEV);
    expect(Object.values(github.workflows)).toEqual(Array(4).fill("active"));
  },
);

test("the user is told of what stays with them: runners, and an environment in another case", async () => {
  world.laptop.editStackFile({ sshReach: "internal" });
  world.github.environment("Dev");
  const output = await world.laptop.must(DEV);
  expect(output).toContain("github-actions.md#runners");
  expect(output).toMatch(/warning .*dev is spelled Dev/);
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
    world.github.actions.allowed_actions = value;
    const audit = await world.audit("dev", "--unreviewed");
    expect([audit.exitCode, audit[status].join().match(/[\w/-]+@(?=\*)/g)]).toEqual([
      0,
      [...new Set(used)].sort(),
    ]);
  },
);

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
