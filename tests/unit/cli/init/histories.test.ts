import * as fc from "fast-check";
import { onBucket, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { rolesOf, scopeOfCluster } from "../../../../cli/preflight/roles.ts";
import { requireValidSettings } from "../../../../cli/preflight/stackFile.ts";
import { HISTORIES, type History, LOGINS, Team, type Wishes } from "./history.ts";
import { PROJECT, type Scene, writes } from "./scene.ts";

const RUNS = Number(process.env.INIT_HISTORIES ?? 30);

/** Few random histories deploy a stack whose program creates the VMs' account, add to it, and then destroy that account. */
const WITH_PROGRAMS_ACCOUNT = [{ onCall: ["group:oncall@example.com"] }, { ownBucket: true as const }].map(
  (request): [History] => {
    const events = [
      { kind: "init", request: {} },
      { kind: "init", request },
      { kind: "start over", removesStack: true },
    ] as const;
    const steps = events.map((event) => ({
      event,
      login: "you@example.com",
      failure: undefined,
      deploys: true,
    }));
    return [{ file: { backupBucket: "", alerts: false }, request: {}, steps }];
  },
);

const addressOf = (member: string) => member.replace(/.*:/, "");
/** Undefined until it exists. */
const vmAccountOf = ({ settings, clusters }: Scene) =>
  (settings.serviceAccountEmail as string | undefined) ?? clusters[0]?.accounts[0];

function expectOnCallServed(team: Team, { onCall, takenOff, hasAlerts }: Wishes): void {
  const { scene } = team;
  const settings = requireValidSettings(scene.settings);
  const roles = rolesOf("onCall", {
    ...scopeOfCluster(PROJECT, settings),
    vmAccount: vmAccountOf(scene),
    stateBucket: scene.backendUrl?.replace("gs://", ""),
    key: scene.secretsProvider?.replace("gcpkms://", ""),
    backupBucket: settings.backupBucket,
  }).filter(({ isForAlerts }) => hasAlerts || !isForAlerts);
  const missing = [...onCall].flatMap((member) =>
    roles.flatMap(({ on, role }) =>
      scene.grantsOn(on).includes(`${role} ${member}`) ? [] : `${member} lacks ${role} on ${on.label}`,
    ),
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

/** Returns what must be this stack's alone. */
function expectNobodyInherited(team: Team, { onCall }: Wishes): string[] {
  const { scene } = team;
  const [account, { backupBucket }] = [vmAccountOf(scene), scene.settings];
  const grants = [
    ...(account ? scene.grantsOn(onServiceAccount(account, PROJECT)) : []),
    ...scene.grantsOn(onBucket(String(backupBucket))),
  ];
  const people = [
    ...grants.filter((grant) => / (group|user):/.test(grant)).map(addressOf),
    ...team.recipients().flat(),
  ];
  expect(new Set(people).difference(new Set([...LOGINS, ...[...onCall].map(addressOf)]))).toEqual(new Set());
  return [scene.backendUrl, scene.secretsProvider, account, backupBucket].filter(Boolean).map(String);
}

function expectNothingToDo(scene: Scene, { lastFlags, lastLogin, takenOff }: Wishes): void {
  scene.login = lastLogin;
  const onCall = lastFlags.onCall?.filter((member) => !takenOff.has(member)) ?? [];
  for (const flags of [{}, { ...lastFlags, onCall }]) {
    const { problems, actions } = scene.plan(flags);
    expect([problems, actions?.map(({ title }) => title)]).toEqual([[], []]);
  }
}

test("after any history, each stack is as the team asked for it, and another run has nothing to do", async () => {
  const property = fc.property(HISTORIES, ({ file, request, steps }) => {
    const team = new Team(file);
    const first = {
      event: { kind: "init", request },
      login: team.scene.login,
      failure: undefined,
      deploys: false,
    } as const;
    for (const step of [first, ...steps]) {
      team.take(step);
      const owned: string[] = [];
      team.forEachStack((wishes) => {
        expectOnCallServed(team, wishes);
        expectOwnBackups(team.scene, wishes);
        owned.push(...expectNobodyInherited(team, wishes));
        expectNothingToDo(team.scene, wishes);
      });
      expect(owned).toEqual([...new Set(owned)]);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: RUNS, examples: WITH_PROGRAMS_ACCOUNT });
}, 600_000);
