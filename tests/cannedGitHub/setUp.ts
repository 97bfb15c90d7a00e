import type { Json } from "../cannedGoogle/cloud.ts";
import type { Gcloud } from "../cannedGoogle/laptop.ts";
import { manualBlock } from "../manual/blocks.ts";
import { read } from "../unit/repository.ts";
import { setUpAsOf050, setUpByHand } from "./byHand.ts";
import { TEAM } from "./state.ts";
import { accountOf, Workplace } from "./workplace.ts";

/** The real gcloud takes a second or more for each of several hundred calls. */
const TIME_LIMIT_MS = 40 * 60_000;

const rolesIn = (text = "") => text.match(/roles\/[\w.]+\w/g) ?? [];
const DOCUMENTED_ROLES = [
  ...rolesIn(/^\| `init`, once .*/m.exec(read("docs/operate/security.md"))?.[0]),
  ...rolesIn(/^\| every `pulumi up` \|[^|]*/m.exec(read("docs/operate/security.md"))?.[0]),
  ...rolesIn(/you must be an Owner.*/.exec(read("docs/operate/github-actions.md"))?.[0]),
];

/** Everything that decides what a job can do, in an order that does not depend on how it was set up. */
function stateOf({ google, github }: Workplace): Json {
  const resources = [...google.resources.values()].map(({ name, json, bindings }) => [
    name,
    {
      ...(name.includes("/workloadIdentityPools/") ? { json } : {}),
      bindings: bindings.flatMap(({ role, members }) => members.map((member) => `${role} ${member}`)).sort(),
    },
  ]);
  const { variables, workflows, hasIssues, actions } = github;
  return structuredClone({
    resources: Object.fromEntries(resources),
    apis: google.projects().map(({ apis }) => [...apis].sort()),
    environments: Object.fromEntries(github.environments.map((one) => [one.name, one])),
    ...{ variables, workflows, hasIssues, actions },
  });
}

/** The cases that run both with the quick stand-ins and with the real gh and gcloud. */
export function testGitHubSetUp(tools: Gcloud): void {
  const world = new Workplace(tools);
  // The repository is public, and the manual says to leave this flag out if there are required reviewers.
  const setUp = (manualBlock("set-up-github") + manualBlock("add-dev-to-github")).replace(" --safe-only", "");
  const audit = manualBlock("audit-github").replace(" --safe-only", "");
  let byHand: Json | undefined;

  test(
    "a setup from the manual of 0.5.0 needs only the audit's updates and one run, until the audit finds faults in it",
    async () => {
      const { github, google } = world;
      world.logInToBoth(DOCUMENTED_ROLES);
      await setUpAsOf050(world, ["dev", "prod"]);
      const dev = await world.audit("dev", "--unreviewed");
      await world.repair([...dev.problems, ...dev.warnings, ...(await world.audit("prod")).problems]);
      await world.mustInit("dev", "--unreviewed");
      await world.mustInit("prod");
      for (const stack of ["DEV", "PROD"]) delete github.variables[`PULUMI_BACKEND_URL_${stack}`];
      byHand = stateOf(world);
      const clean = { exitCode: 0, commands: [], problems: [], warnings: [] };
      expect(await world.audit("dev", "--unreviewed")).toMatchObject(clean);
      expect(await world.audit("prod")).toMatchObject(clean);

      const provider = google.get(`${world.poolOf()}/providers/github`);
      provider.json.attributeCondition = provider.json.attributeCondition.toLowerCase();
      google.add(`${world.poolOf()}/providers/other`, provider.parent, {
        name: `${world.poolOf()}/providers/other`,
        state: "ACTIVE",
      });
      const member = `principalSet://iam.googleapis.com/${world.poolOf("dev")}/*`;
      google.grant(
        `projects/my-prod-project/serviceAccounts/${accountOf("up")}`,
        member,
        "roles/iam.workloadIdentityUser",
      );
      github.environment("prod").patterns.push({ id: 9, name: "main", type: "tag" });
      github.environment("preview-prod").reviewers = [];
      const { exitCode, problems } = await world.audit("prod");
      expect([exitCode, problems]).toEqual([
        1,
        [
          'prod also accepts the tag "main"',
          "the environment preview-prod has no reviewers",
          `${member} has roles/iam.workloadIdentityUser`,
          "jobs can log in as etcd-preview without the protection",
          "jobs can log in as etcd-up without the protection",
          "the provider github has the condition",
          "the pool has a second provider, other",
        ].map((text) => expect.stringContaining(text)),
      ]);

      await world.repair(problems);
      expect(world.grants()).toEqual(["verify attribute.environment/verify-prod"]);
      await world.mustInit("prod", `--reviewer ${TEAM}`);
      google.resources.delete(`${world.poolOf()}/providers/other`);
      expect(stateOf(world)).toEqual(byHand);
    },
    TIME_LIMIT_MS,
  );

  test(
    "the manual's commands take new projects and a new fork to the same state, with the documented roles",
    async () => {
      world.logInToBoth(DOCUMENTED_ROLES);
      const output = await world.laptop.must(setUp.replaceAll(" --github ", " --yes --github "));
      expect(byHand).toBeDefined();
      expect(stateOf(world)).toEqual(byHand);
      expect([world.grants().length, world.exposedGrants()]).toEqual([3, []]);
      expect(output).toMatch(/CODEOWNERS.*gh pr create.*"test".*"preview \(dev\)".*"preview \(prod\)"/s);

      const { exitCode, stdout, stderr } = await world.laptop.type(audit);
      expect([exitCode, stdout]).toEqual([0, ""]);
      expect(stderr.match(/^ {2}(PROBLEM|warning) .*/gm)).toEqual([
        expect.stringContaining("without these checks: test, preview (dev), preview (prod)"),
      ]);
    },
    TIME_LIMIT_MS,
  );

  test(
    "the user's display settings for gh and gcloud do not change the audit",
    async () => {
      world.logInAsOwner();
      const command = world.command("dev", "--unreviewed --dry-run");
      const settings = [
        "CLICOLOR_FORCE=1 GH_FORCE_TTY=1 GH_DEBUG=api",
        "CLOUDSDK_CORE_FORMAT=json CLOUDSDK_CORE_USER_OUTPUT_ENABLED=false CLOUDSDK_CORE_VERBOSITY=none",
        "CLOUDSDK_CORE_SHOW_STRUCTURED_LOGS=always CLOUDSDK_CORE_CONSOLE_LOG_FORMAT=detailed CLOUDSDK_CORE_LOG_HTTP=true",
      ].join(" ");
      expect(await world.laptop.must(`${settings} ${command}`)).toBe(await world.laptop.must(command));
    },
    TIME_LIMIT_MS,
  );

  test(
    "after a downgrade to the Team plan, the audit's fix and one run leave prod to the protected main",
    async () => {
      world.logInAsOwner();
      await setUpByHand(world, ["prod"]);
      Object.assign(world.github, { visibility: "private", plan: "team" });
      await world.repair((await world.audit("prod")).problems);
      await world.mustInit("prod");
      expect([world.grants(), world.exposedGrants()]).toEqual([
        ["verify attribute.environment/verify-prod", "up attribute.environment/prod"],
        [],
      ]);
      expect(world.github.variables).not.toHaveProperty("GCP_UP_SERVICE_ACCOUNT_PROD");
    },
    TIME_LIMIT_MS,
  );

  test("a plan without reviewers, which the caller cannot see, ends the run before any grant", async () => {
    world.logInAsOwner();
    Object.assign(world.github, { visibility: "private", plan: "team", callerOwnsOrganisation: false });
    const { exitCode, all } = await world.init("prod", "--reviewer alice --force");
    expect([exitCode, all]).toEqual([
      2,
      expect.stringContaining("github-actions.md#without-required-reviewers"),
    ]);
    expect(world.github.findEnvironment("preview-prod")).toMatchObject({ reviewers: [] });
    expect(world.grants()).toEqual([]);
  });
}
