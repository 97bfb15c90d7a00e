import * as fc from "fast-check";
import { onBucket, onProject, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { rolesOf, scopeOfCluster } from "../../../../cli/preflight/roles.ts";
import { requireValidSettings } from "../../../../cli/preflight/stackFile.ts";
import { CUSTOM_ROLE, HISTORIES, type History, LOGINS, type Step, Team, type Wishes } from "./history.ts";
import { PROJECT, type Scene, writes } from "./scene.ts";
import { PULUMI_CLOUD } from "./sceneAnswers.ts";

const RUNS = Number(process.env.INIT_HISTORIES ?? 30);

const GROUP = "group:oncall@example.com";
const stepOf = (event: Step["event"], failedLookUp?: string): Step => ({
  event,
  login: "you@example.com",
  failure: undefined,
  failedLookUp,
  deploys: true,
});
const DEPLOY = stepOf({ kind: "init", request: {} });

/** Histories that few random ones resemble. */
const EXAMPLES: History[] = [
  // The program creates the VMs' account, the team adds to the stack, and `pulumi destroy` deletes that account.
  ...[{ onCall: [GROUP] }, { ownBucket: true as const }].map((request) => ({
    file: { backupBucket: "" as const, alerts: false as const },
    request: {},
    steps: [DEPLOY, stepOf({ kind: "init", request }), stepOf({ kind: "start over", removesStack: true })],
  })),
  // The team copies a stack that has its own CA and OS Login.
  {
    file: { hasOwnCa: true },
    request: { osLogin: true },
    steps: [stepOf({ kind: "switch stack", file: {}, request: { onCall: [GROUP] }, copies: true })],
  },
  // The group gets a custom role, and the stack then gets new alert policies and a new bucket.
  {
    file: {},
    request: { onCall: [GROUP] },
    steps: [
      stepOf({ kind: "narrow a role", member: GROUP }),
      ...[false, true].map((alerts) => stepOf({ kind: "set alerts", alerts })),
      stepOf({ kind: "init", request: { ownBucket: true } }),
    ],
  },
  // Someone who is logged out of Pulumi Cloud runs `init` again.
  {
    file: { isInCloud: true },
    request: {},
    steps: [DEPLOY, stepOf({ kind: "init", request: {} }, "pulumi stack ls")],
  },
];

const addressOf = (member: string) => member.replace(/.*:/, "");
/** Undefined until it exists. */
const vmAccountOf = ({ settings, clusters }: Scene) =>
  (settings.serviceAccountEmail as string | undefined) ?? clusters[0]?.accounts[0];

function expectOnCallServed(team: Team, { onCall, takenOff, hasAlerts }: Wishes): void {
  const { scene } = team;
  const settings = requireValidSettings({ ...scene.settings, caPrivateKeys: {} });
  const roles = rolesOf("onCall", {
    ...scopeOfCluster(PROJECT, settings),
    vmAccount: vmAccountOf(scene),
    stateBucket: /^gs:..(.*)/.exec(scene.backendUrl ?? "")?.[1],
    key: scene.secretsProvider?.replace("gcpkms://", ""),
    backupBucket: settings.backupBucket,
  }).filter(({ isForAlerts }) => hasAlerts || !isForAlerts);
  const missing = [...onCall].flatMap((member) =>
    roles.flatMap(({ on, role: listed }) => {
      const role = listed === "roles/compute.admin" && team.narrowed.has(member) ? CUSTOM_ROLE : listed;
      return scene.grantsOn(on).includes(`${role} ${member}`) ? [] : `${member} lacks ${role} on ${on.label}`;
    }),
  );
  expect(missing).toEqual([]);

  const expected = [...onCall.difference(takenOff)].map(addressOf);
  const policies = team.recipients();
  expect(policies).toHaveLength(hasAlerts ? 3 : 0);
  for (const addresses of policies) {
    expect(addresses).not.toEqual([]);
    expect(addresses).toEqual(expect.arrayContaining(expected));
  }
}

function expectOwnBackups(scene: Scene, { hasBackups }: Wishes): void {
  const bucket = String(scene.settings.backupBucket);
  if (!hasBackups) return void expect(bucket).toBe("");
  const writers = scene
    .grantsOn(onBucket(bucket))
    .filter((grant) => grant.includes("objectCreator serviceAccount:"));
  expect(writers).toEqual([writes(String(vmAccountOf(scene)))]);
}

function expectNoRoleGivenBack({ scene, narrowed, gone }: Team): void {
  for (const member of narrowed)
    expect(scene.grantsOn(onProject(PROJECT))).not.toContain(`roles/compute.admin ${member}`);
  for (const member of gone)
    expect(JSON.stringify([scene.policies, scene.monitoring])).not.toContain(addressOf(member));
}

/** Returns what must be this stack's alone. */
function expectNobodyInherited(team: Team, { onCall, isInCloud }: Wishes): string[] {
  const { scene } = team;
  const [account, { backupBucket, osLoginServiceAccount, caCertificates }] = [
    vmAccountOf(scene),
    scene.settings,
  ];
  const grants = [
    ...[account, osLoginServiceAccount].flatMap((email) =>
      scene.grantsOn(onServiceAccount(String(email), PROJECT)),
    ),
    ...scene.grantsOn(onBucket(String(backupBucket))),
  ];
  const people = [
    ...grants.filter((grant) => / (group|user):/.test(grant)).map(addressOf),
    ...team.recipients().flat(),
  ];
  expect(new Set(people).difference(new Set([...LOGINS, ...[...onCall].map(addressOf)]))).toEqual(new Set());
  const state = isInCloud ? [] : [scene.backendUrl, scene.secretsProvider];
  return [...state, account, backupBucket, osLoginServiceAccount, caCertificates]
    .filter(Boolean)
    .map((one) => JSON.stringify(one));
}

async function expectNothingToDo(
  { scene, narrowed, gone }: Team,
  { lastFlags, lastLogin, takenOff }: Wishes,
) {
  scene.login = lastLogin;
  const onCall =
    lastFlags.onCall?.filter((member) => !takenOff.union(narrowed).union(gone).has(member)) ?? [];
  for (const flags of [{}, { ...lastFlags, onCall }]) {
    const { problems, actions } = await scene.plan(flags);
    expect([problems, actions?.map(({ title }) => title)]).toEqual([[], []]);
  }
}

test("after any history, each stack is as the team asked for it, and another run has nothing to do", async () => {
  const property = fc.asyncProperty(HISTORIES, async ({ file, request, steps }) => {
    const team = new Team(file);
    for (const step of [{ ...stepOf({ kind: "init", request }), deploys: false }, ...steps]) {
      await team.take(step);
      expectNoRoleGivenBack(team);
      const owned: string[] = [];
      await team.forEachStack(async (wishes) => {
        expect(team.scene.backendUrl === PULUMI_CLOUD).toBe(wishes.isInCloud);
        expectOnCallServed(team, wishes);
        expectOwnBackups(team.scene, wishes);
        owned.push(...expectNobodyInherited(team, wishes));
        await expectNothingToDo(team, wishes);
      });
      expect(owned).toEqual([...new Set(owned)]);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: RUNS, examples: EXAMPLES.map((one) => [one]) });
}, 600_000);
