import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile.ts";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";
import { accountOf, Workplace } from "../../cannedGitHub/workplace.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { accountName, memberOf } from "../../cannedGoogle/cloud.ts";
import { permissionsMissingFor } from "../../cannedGoogle/documentedPermissions.ts";
import { checksumLine } from "../../cannedGoogle/etcdReleases.ts";
import { installPrograms, type Program } from "../../cannedGoogle/programs.ts";
import { YOU } from "../../cannedGoogle/world.ts";
import { generateInto } from "../../generated.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { shippedSettings } from "../../stacks/index.ts";

// Follows production.md, and then github-actions.md, in a generated repository, with the canned Google and GitHub.
// tests/soak/productionGuide.test.ts runs the commands that need a real cluster.

const PRODUCTION = [manualBlock("prepare-prod"), manualBlock("create-prod"), manualBlock("commit-prod")];
const DEV = [manualBlock("first-init"), manualBlock("first-up")];
const PIPELINE = [
  manualBlock("push-repository"),
  manualBlock("set-up-github"),
  manualBlock("add-dev-to-github"),
];
const [GROUP, ZOE] = ["group:oncall@example.com", "zoe@example.com"];
const BUCKET = "my-prod-project-prod-etcd-backups";
const RELEASE = recommendedRelease();
const SETTINGS = {
  ...shippedSettings("prod"),
  etcdVersion: RELEASE,
  image: "projects/debian-cloud/global/images/family/debian-13",
  backupBucket: BUCKET,
  alerts: "true",
  serviceAccountEmail: accountOf("controller"),
  apiServerSourceRanges: "",
};

/** Answers yes to `init`, and skips the tool's other commands, because the canned Google has no controllers. */
const READER = 'npx() { [ "$3" != init ] || command npx "$@" --yes; }\n';
/** Gives the repository its Git folder, as `npm run new` does, and creates the empty one on GitHub. */
const GIT = `git init --quiet --bare ~/origin.git
git init --quiet --initial-branch main
git config user.name You
git config user.email ${YOU}
git config url.$HOME/origin.git.insteadOf https://github.com/my-org/etcd-on-gce`;

const world = new Workplace("quick");
let uninstallNpm: () => void;

/** `npm ci` has nothing to install here. */
const npm: Program = ({ args }) => {
  expect(args).toEqual(["ci"]);
  return "";
};

beforeEach(async () => {
  const { laptop, google } = world;
  rmSync(laptop.fork, { recursive: true });
  generateInto(laptop.fork);
  // github-actions.md assumes a private repository on the Team plan. `gh auth login` does not request the scope `admin:org`
  // by default, so `init` cannot read the organisation's plan.
  Object.assign(world.github, { visibility: "private", plan: "team", hasAdminOrgScope: false });
  world.logInToBoth();
  google.groups.set(GROUP, [memberOf(ZOE)]);
  uninstallNpm = await installPrograms(join(laptop.home, "bin"), { npm });
  await laptop.must(GIT);
});
afterEach(() => uninstallNpm());

/** Pastes the blocks into one shell, and returns their output. @throws Error if one of them fails. */
function paste(...blocks: string[]): Promise<string> {
  return world.laptop.must([READER, ...blocks.map((block) => `{\n${block}} || exit\n`)].join(""));
}

/** Runs the manual's audit of prod, which must print no problem and no command. Returns its warnings. */
async function warningsOfAudit(command = manualBlock("audit-github")): Promise<string[]> {
  const { exitCode, stdout, stderr } = await world.laptop.type(command);
  expect([exitCode, stdout]).toEqual([0, ""]);
  return stderr.match(/^ {2}warning .*/gm) ?? [];
}

function settingsIn(stackFile: string) {
  return inNamespace(parse(stackFile, { schema: "failsafe" }).config, "etcd-on-gce");
}

function rolesOf(member: string, resource: string): string[] {
  const { bindings } = world.google.get(resource);
  return bindings.filter(({ members }) => members.includes(member)).map(({ role }) => role);
}

describe("production.md", () => {
  test("one init and the commands that it prints give a protected cluster with backups, without GitHub or dev", async () => {
    const output = await paste(...PRODUCTION);
    // The tests run `init` from another folder, so its first command is a `cd`.
    expect(`${nextCommands(output).slice(1).join(" &&\n  ")}\n`).toBe(manualBlock("create-prod"));
    expect(output).not.toMatch(/^ {2}warning/m);
    expect(settingsIn(await world.laptop.must("git show main:Pulumi.prod.yaml"))).toEqual(SETTINGS);
    expect(await world.laptop.must(`gcloud storage ls "gs://${BUCKET}/**"`)).toContain("-controller-0-");
    expect(rolesOf(memberOf(accountOf("controller")), `buckets/${BUCKET}`)).toEqual([
      "roles/storage.objectCreator",
    ]);
    const cluster = { stack: "prod", account: accountOf("controller"), backupBucket: BUCKET };
    expect(permissionsMissingFor(world, ZOE, cluster)).toEqual([]);
    expect(world.changes.filter((change) => change.includes("my-dev-project"))).toEqual([]);
    expect(world.github.changes).toEqual([]);
  });

  test("the people on call get the state's key in another region, and the account for OS Login", async () => {
    const prod = "npx --no etcd-on-gce init --stack prod --project my-prod-project --os-login";
    await paste(`${prod} --region europe-west1\n`, ...PRODUCTION);
    expect(world.laptop.read("Pulumi.prod.env")).toContain("REGION=us-west1");
    expect([
      rolesOf(GROUP, "projects/my-prod-project/locations/europe-west1/keyRings/pulumi/cryptoKeys/etcd"),
      rolesOf(GROUP, accountName(accountOf("ssh"))),
    ]).toEqual([["roles/cloudkms.cryptoKeyEncrypterDecrypter"], ["roles/iam.serviceAccountTokenCreator"]]);
  });

  test("an existing subnet can be set before init", async () => {
    const lines = manualBlock("existing-subnet").replace("my-network-project", "my-prod-project");
    appendFileSync(join(world.laptop.fork, "Pulumi.prod.yaml"), lines);
    await paste(...PRODUCTION);
    expect(settingsIn(world.laptop.read("Pulumi.prod.yaml"))).toEqual({
      ...SETTINGS,
      subnetwork: "projects/my-prod-project/regions/us-west1/subnetworks/backend",
      subnetCidr: "10.10.3.0/24",
    });
  });
});

describe("github-actions.md", () => {
  beforeEach(() => paste(...PRODUCTION, ...DEV));

  /** Runs `init`, and then the commands that it prints. GitHub merges a pull request by moving main. */
  async function follow(init: string): Promise<void> {
    const output = await paste(init);
    const gh = `gh() { case $2 in create) git -C ~/origin.git rev-parse "$8" ;; merge) git -C ~/origin.git branch --force main "$3" ;; *) command gh "$@" ;; esac; }\n`;
    await paste(
      gh,
      `${nextCommands(output).join(" &&\n")}\n`,
      `${/^ {2}gh pr merge .*/m.exec(output)?.[0]}\n`,
    );
  }

  test("the commands after Next: merge each stack with its required check, and put dev first", async () => {
    await paste(manualBlock("push-repository"));
    await follow(manualBlock("set-up-github"));
    await follow(manualBlock("add-dev-to-github"));
    const inMain = (path: string) => world.laptop.must(`git -C ~/origin.git show main:${path}`);
    const list = ["dev", "prod"].map((stack) => ({ stack, deploy: true }));
    expect(JSON.parse(await inMain(".github/stacks.json"))).toEqual(list);
    expect((await inMain(".github/CODEOWNERS")).trim()).toBe("* @my-org/etcd");
    await paste('npx() { command npx "$@"; }\nnpx --no etcd-on-gce workflows --check\n');
    expect(nextCommands(await paste(manualBlock("set-up-github"))).at(-1)).toMatch(/ verify --stack prod$/);
    expect([world.grants(), world.exposedGrants()]).toEqual([
      ["verify attribute.environment/verify-prod", "up attribute.environment/prod"],
      [],
    ]);
    expect(rolesOf(memberOf(accountOf("verify")), `buckets/${BUCKET}`)).toEqual([
      "roles/storage.legacyBucketReader",
    ]);
    expect(rolesOf(memberOf(accountOf("verify")), "projects/my-prod-project")).toContain(
      "roles/monitoring.viewer",
    );
    expect(await warningsOfAudit()).toEqual([expect.stringContaining("no job waits for an approval")]);
  });

  test("a listed stack that was never set up gets a warning, and its check is not required", async () => {
    world.listStacks({ dev: true });
    const output = await paste(manualBlock("push-repository"), manualBlock("set-up-github"));
    expect(output).toMatch(/warning .*lists dev, which has no variables/);
    expect(
      nextCommands(output)
        .join()
        .match(/preview \(\w+\)/g),
    ).not.toContain("preview (dev)");
  });

  test("Next: works again while the branch of a squashed pull request still exists", async () => {
    await paste(manualBlock("push-repository"), "git commit --allow-empty --message Old\n");
    await paste("git push origin HEAD:workflows-prod && git reset --quiet HEAD^\n");
    await follow(manualBlock("set-up-github"));
    expect(await world.laptop.must("git -C ~/origin.git show main:.github/stacks.json")).toContain("prod");
  });

  test("in a public repository, the same commands without --safe-only also let pull requests preview prod", async () => {
    const withReviewers = (block: string) => block.replace(" --safe-only", "");
    world.github.visibility = "public";
    await paste(...PIPELINE.map(withReviewers));
    expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
    expect(await warningsOfAudit(withReviewers(manualBlock("audit-github")))).toEqual([
      expect.stringContaining("without these checks: preview (dev), preview (prod)"),
    ]);
  });

  test("with prod listed as only checked, the same commands let only the nightly check into prod", async () => {
    world.listStacks({ prod: false });
    await paste(...PIPELINE);
    expect([world.grants(), world.exposedGrants()]).toEqual([
      ["verify attribute.environment/verify-prod"],
      [],
    ]);
  });

  test("deploying by hand takes what was merged on GitHub, and not the checkout's old main", async () => {
    await paste(manualBlock("push-repository"));
    await world.laptop.must("git reset --hard HEAD~");
    await paste(manualBlock("deploy-by-hand"));
    expect(world.laptop.read("Pulumi.dev.yaml")).toContain("my-dev-project");
  });

  test("a team that leaves a fork moves prod's pool with the command that init prints", async () => {
    await paste(...PIPELINE);
    Object.assign(world.github, { id: world.github.id + 1 });
    const { exitCode, all } = await world.laptop.type(world.command("prod", "--safe-only --yes"));
    expect([exitCode, all]).toEqual([1, expect.stringContaining("the provider github has the condition")]);
    await world.laptop.must(/gcloud .* update-oidc .*/.exec(all)?.[0] ?? "false");
    await world.laptop.must(world.command("prod", "--safe-only --yes"));
    expect(await world.audit("prod", "--safe-only")).toMatchObject({
      exitCode: 0,
      commands: [],
      problems: [],
    });
  });
});

needs("curl").test("taking a patch release of etcd changes only the stack's file", async () => {
  const VERSION = "3.6.9999";
  await paste(...PRODUCTION);
  const block = filledIn(manualBlock("take-patch-release"), { STACK: "prod", VERSION });
  await world.laptop.must(`export CURL_CA_BUNDLE=$NODE_EXTRA_CA_CERTS\n{\n${block}} || exit`);
  expect((await world.laptop.type("git status --porcelain")).stdout).toBe(" M Pulumi.prod.yaml");
  expect(requireValidSettings(settingsIn(world.laptop.read("Pulumi.prod.yaml")))).toMatchObject({
    etcdVersion: VERSION,
    etcdSha256: checksumLine(VERSION).slice(0, 64),
  });
});
