import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile";
import { releaseWithoutDefects } from "../../../core/etcd/defects";
import { knownSha256 } from "../../../core/etcd/releases";
import { accountOf, Workplace } from "../../cannedGitHub/workplace";
import { accountName, memberOf } from "../../cannedGoogle/cloud";
import { checksumLine } from "../../cannedGoogle/etcdReleases";
import { installPrograms, type Program } from "../../cannedGoogle/programs";
import { YOU } from "../../cannedGoogle/world";
import { generateInto } from "../../generated";
import { BLOCKS, filledIn, manualBlock } from "../../manual/blocks";
import { needs } from "../../needs";
import { shippedSettings } from "../../stacks";
import { read } from "../repository";

// Follows production.md from top to bottom in a generated repository, with the canned Google and GitHub.
// controlPlane.test.ts runs its two blocks for the control plane's node, and tests/soak/productionGuide.test.ts runs the
// commands that need a real cluster.

const FOR_THE_NODE = [manualBlock("copy-through-iap"), manualBlock("check-from-node")];
const BY_HAND = manualBlock("deploy-by-hand");
const STEPS = BLOCKS.filter(
  ({ page, language }) => page === "docs/operate/production.md" && language === "sh",
)
  .map(({ text }) => text)
  .filter((text) => ![...FOR_THE_NODE, BY_HAND].includes(text));
const AFTER_FIRST_UP = STEPS.indexOf(manualBlock("create-prod")) + 1;

const VALUES = {
  API_SERVERS: "10.240.0.32/28",
  SCRAPER: "10.240.0.101/32",
  GROUP: "oncall@example.com",
  BACKUP_PROJECT: "my-backup-project",
  BUCKET: "my-etcd-backups",
};
const RELEASE = releaseWithoutDefects();
const SETTINGS = {
  ...shippedSettings("prod"),
  etcdVersion: RELEASE,
  etcdSha256: knownSha256(RELEASE, "amd64") ? undefined : checksumLine(RELEASE),
  backupBucket: VALUES.BUCKET,
  serviceAccountEmail: accountOf("controller"),
  apiServerSourceRanges: VALUES.API_SERVERS,
  metricsSourceRanges: VALUES.SCRAPER,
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
  // production.md assumes a private repository on the Team plan. `gh auth login` does not request the scope `admin:org`
  // by default, so `init` cannot read the organisation's plan.
  Object.assign(world.github, { visibility: "private", plan: "team", hasAdminOrgScope: false });
  world.logInToBoth();
  google.grant(world.addProject(VALUES.BACKUP_PROJECT).name, memberOf(YOU), "roles/owner");
  uninstallNpm = await installPrograms(join(laptop.home, "bin"), { npm });
  await laptop.must([READER, manualBlock("first-init"), manualBlock("first-up"), GIT].join(""));
});
afterEach(() => uninstallNpm());

/** Pastes the blocks into a shell in which the tutorial has sourced dev's file. @throws Error if one of them fails. */
async function paste(blocks: readonly string[]): Promise<void> {
  const typed = blocks.map((block) => `{\n${filledIn(block, VALUES)}} || exit\n`);
  await world.laptop.must([READER, "source Pulumi.dev.env\n", ...typed].join(""));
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

test("prod has its final settings at the first up, and ends with backups, reviews and access for those on call", async () => {
  const bucket = `buckets/${VALUES.BUCKET}`;
  const controllers = memberOf(accountOf("controller"));
  await paste(STEPS.slice(0, AFTER_FIRST_UP));
  expect(settingsIn(world.laptop.read("Pulumi.prod.yaml"))).toEqual(SETTINGS);
  expect(await world.laptop.must(`gcloud storage ls "gs://${VALUES.BUCKET}/**"`)).toContain("-controller-0-");

  await paste(STEPS.slice(AFTER_FIRST_UP));
  const pushed = await world.laptop.must("git -C ~/origin.git show production:Pulumi.prod.yaml");
  expect(settingsIn(pushed)).toEqual(SETTINGS);
  expect(rolesOf(controllers, bucket)).toEqual(["roles/storage.objectCreator"]);
  expect(rolesOf(memberOf(accountOf("verify")), bucket)).toEqual(["roles/storage.legacyBucketReader"]);

  const [, rolesForUp = ""] =
    /^\| every `pulumi up` \|(.*)\|$/m.exec(read("docs/operate/permissions.md")) ?? [];
  const places = [
    "projects/my-prod-project",
    "buckets/my-prod-project-pulumi",
    "projects/my-prod-project/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd",
    bucket,
    accountName(accountOf("controller")),
  ];
  expect(places.map((place) => rolesOf(`group:${VALUES.GROUP}`, place))).toEqual([
    ...rolesForUp.split("|").map((cell) => cell.match(/roles\/(?!iam\.)[\w.]+/g)),
    ["roles/storage.admin"],
    ["roles/iam.serviceAccountUser"],
  ]);
});

test("three runs of init and one branch, which edits no code, let the workflows deploy prod", async () => {
  await paste(STEPS);
  const [init, push] = ["etcd-on-gce init ", "git push "];
  // Once `init --github` has protected main, nobody can push to it.
  expect(STEPS.join("").match(/etcd-on-gce init |git push /g)).toEqual([push, init, init, init, push]);
  const changed = await world.laptop.must("git -C ~/origin.git diff --name-only main production");
  expect(changed.match(/^(?!Pulumi\.(dev|prod)\.(yaml|env)$).+/gm)).toEqual([".github/CODEOWNERS"]);
  expect([world.grants(), world.exposedGrants()]).toEqual([
    ["verify attribute.environment/verify-prod", "up attribute.environment/prod"],
    [],
  ]);
  expect(await warningsOfAudit()).toEqual([
    expect.stringContaining("without these checks: preview (dev), preview (prod)"),
    expect.stringContaining("no job waits for an approval"),
  ]);
});

test("in a public repository, the same commands without --safe-only also let pull requests preview prod", async () => {
  const withReviewers = (block: string) => block.replace(" --safe-only", "");
  world.github.visibility = "public";
  await paste(STEPS.map(withReviewers));
  expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
  expect(await warningsOfAudit(withReviewers(manualBlock("audit-github")))).toEqual([
    expect.stringContaining("without these checks: preview (dev), preview (prod)"),
  ]);
});

test("main is pushed even if the tutorial's reader has already committed everything", async () => {
  await paste(['git add --all && git commit --message "Add dev"\n', ...STEPS.slice(0, 1)]);
  expect(await world.laptop.must("git -C ~/origin.git show main:Pulumi.dev.yaml")).toContain(
    "my-dev-project",
  );
});

test("the people on call get the state's key in another region, and the account for OS Login", async () => {
  const prod = "npx --no etcd-on-gce init --stack prod --project my-prod-project --os-login";
  await paste([`${prod} --region europe-west1\n`, ...STEPS]);
  const group = `group:${VALUES.GROUP}`;
  expect(world.laptop.read("Pulumi.prod.env")).toContain("REGION=us-west1");
  expect([
    rolesOf(group, "projects/my-prod-project/locations/europe-west1/keyRings/pulumi/cryptoKeys/etcd"),
    rolesOf(group, accountName(accountOf("ssh"))),
  ]).toEqual([["roles/cloudkms.cryptoKeyEncrypterDecrypter"], ["roles/iam.serviceAccountTokenCreator"]]);
});

test("the scraper's block can be left out", async () => {
  await paste(STEPS.slice(0, AFTER_FIRST_UP).filter((block) => block !== manualBlock("allow-scraper")));
  expect(settingsIn(world.laptop.read("Pulumi.prod.yaml"))).toEqual({
    ...SETTINGS,
    metricsSourceRanges: undefined,
  });
});

test("with prod taken out of two workflows, the same commands let only the nightly check into prod", async () => {
  world.nameStacks({ preview: ["dev"] });
  await paste(STEPS);
  expect([world.grants(), world.exposedGrants()]).toEqual([["verify attribute.environment/verify-prod"], []]);
});

test("deploying by hand takes what was merged on GitHub, and not the checkout's old main", async () => {
  await paste(STEPS);
  await world.laptop.must("git -C ~/origin.git branch --force main production\ngit switch main");
  await paste([BY_HAND]);
  expect(settingsIn(world.laptop.read("Pulumi.prod.yaml"))).toEqual(SETTINGS);
});

test("an existing subnet can be set before step 1", async () => {
  const lines = manualBlock("existing-subnet").replace("my-network-project", "my-prod-project");
  appendFileSync(join(world.laptop.fork, "Pulumi.prod.yaml"), lines);
  await paste(STEPS.slice(0, AFTER_FIRST_UP));
  expect(settingsIn(world.laptop.read("Pulumi.prod.yaml"))).toEqual({
    ...SETTINGS,
    subnetwork: "projects/my-prod-project/regions/us-west1/subnetworks/backend",
    subnetCidr: "10.10.3.0/24",
  });
});

test("a team that leaves a fork moves prod's pool with the command that init prints", async () => {
  await paste(STEPS);
  Object.assign(world.github, { id: world.github.id + 1 });
  const { exitCode, all } = await world.laptop.type(world.command("prod", "--safe-only --yes"));
  expect([exitCode, all]).toEqual([1, expect.stringContaining("the provider github has the condition")]);
  await world.laptop.must(/gcloud .* update-oidc .*/.exec(all)?.[0] ?? "false");
  await world.laptop.must(world.command("prod", "--safe-only --yes"));
  expect(await world.audit("prod", "--safe-only")).toMatchObject({ exitCode: 0, commands: [], problems: [] });
});

needs("curl").test("taking a patch release of etcd changes only the stack's file", async () => {
  const VERSION = "3.6.9999";
  await paste(STEPS);
  const block = filledIn(manualBlock("take-patch-release"), { STACK: "prod", VERSION });
  await world.laptop.must(`export CURL_CA_BUNDLE=$NODE_EXTRA_CA_CERTS\n{\n${block}} || exit`);
  expect((await world.laptop.type("git status --porcelain")).stdout).toBe(" M Pulumi.prod.yaml");
  expect(requireValidSettings(settingsIn(world.laptop.read("Pulumi.prod.yaml")))).toMatchObject({
    etcdVersion: VERSION,
    etcdSha256: checksumLine(VERSION).slice(0, 64),
  });
});
