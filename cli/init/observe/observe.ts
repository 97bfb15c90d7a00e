// The one step that looks at the world. Each round reads, all at once, what the facts so far show to be needed.

import { checksumIn, downloadChecksums } from "../../../client/http/releaseChecksums.ts";
import { OFFICIAL_DOWNLOAD_BASE_URL } from "../../../core/etcd/releases.ts";
import type { Settings } from "../../../core/settings/index.ts";
import type { AccessFacts } from "../../preflight/access.ts";
import { factOf, factsOf } from "../../preflight/fact.ts";
import { onBucket } from "../../preflight/iam.ts";
import { observeCapacity, observeOrgPolicies, observePermissions } from "../../preflight/lookUps.ts";
import { mayHavePolicies } from "../../preflight/policies.ts";
import type { Login } from "../../preflight/tools.ts";
import { mayHaveAlerts } from "../decide/answers/alertsMode.ts";
import { projectsWithAccounts, type Situation, situationOf } from "../decide/answers/situation.ts";
import { type StackStatus, stackStatusOf } from "../decide/answers/stackStatus.ts";
import { backupBucketUses } from "../decide/backups/bucket.ts";
import { bucketToVet } from "../decide/backups/choice.ts";
import { bucketWithEarlierBackups } from "../decide/backups/ownership.ts";
import { draftOf } from "../decide/plan.ts";
import { needsChecksum } from "../decide/stack/release.ts";
import type { BackupBucketFacts, Facts } from "../facts/facts.ts";
import type { BackupGoal } from "../goal/backups.ts";
import type { Goal } from "../goal/goal.ts";
import { observeBackupBucket, observeStateBucket, observeStoredBackups } from "./buckets.ts";
import { observeShell } from "./files.ts";
import { observeGitHub } from "./github.ts";
import { observeAccounts, observeKey, observeMonitoring, observePolicy, observePool } from "./google.ts";
import { observeIam } from "./iam.ts";
import { furtherTests } from "./iamQuestions.ts";
import { observeClusters } from "./stack.ts";

/** The tools, the login and the project, which are read once for the whole run. */
export interface Session {
  readonly access: AccessFacts;
  readonly login: Login;
}

/** Reads what the goal needs. Changes nothing. @throws Error if the facts so far show that the flags do not fit the stack. */
export async function observe(goal: Goal, session: Session): Promise<Facts> {
  const { project, github } = goal;
  const [facts, repository, pool] = await Promise.all([
    observeGoogle(goal, session),
    github && observeGitHub(github),
    github && observePool(project),
  ]);
  return observeObstacles(goal, session, { ...facts, github: repository, pool });
}

async function observeGoogle(goal: Goal, session: Session): Promise<Facts> {
  const { access, login } = session;
  // The state comes first, because nearly everything depends on whether the stack is new.
  const [state, key] = await Promise.all([
    observeStateBucket(goal, access.google?.project.value),
    observeKey(goal),
  ]);
  const choices = await observeChoices(goal, stackStatusOf(goal, state.stack));
  const facts = {
    access,
    shell: observeShell(goal),
    ...state,
    ...key,
    ...choices,
    permissions: {},
    orgPolicies: {},
  };
  const situation = situationOf(goal, facts);
  const { alerts } = situation;
  const [resources, monitoring] = await Promise.all([
    observeResources(situation, session),
    alerts === "on" || alerts === "off" ? observeMonitoring(situation, login) : undefined,
  ]);
  return { ...facts, ...resources, monitoring };
}

/** These facts decide which bucket, account, zones and release the stack gets, and whether it has alerts. */
async function observeChoices(
  goal: Goal,
  status: StackStatus,
): Promise<Pick<Facts, "accounts" | "policies" | "clusters" | "capacity" | "checksum">> {
  const { project, settings } = goal;
  const named = bucketToVet(goal, status);
  const [accounts, policies, clusters, capacity, checksum] = await Promise.all([
    factsOf(projectsWithAccounts(goal, status), observeAccounts),
    named ? observePolicy(onBucket(named)).then((policy) => ({ [onBucket(named).label]: policy })) : {},
    status.hasResources && mayHaveAlerts(goal, status) ? observeClusters(goal) : undefined,
    status.hasResources ? undefined : observeCapacity(project, settings.region),
    needsChecksum(goal, status) ? factOf(readChecksum(settings)) : undefined,
  ]);
  return { accounts, policies, clusters, capacity, checksum };
}

/** Reads the backup bucket that has been chosen, and then who has which role on it and on the stack's other resources. */
async function observeResources(earlier: Situation, { access, login }: Session): Promise<Partial<Facts>> {
  const { bucket } = earlier.backupChoice;
  const seen = bucket?.project === earlier.project ? access.google : undefined;
  const backupBucket = bucket && (await observeBackupBucket(bucket, seen));
  const situation = { ...earlier, facts: { ...earlier.facts, backupBucket } };
  const listed = bucketWithEarlierBackups(situation);
  const [iam, storedBackups, orgPolicies] = await Promise.all([
    observeIam(situation, login),
    listed ? observeStoredBackups(listed) : undefined,
    observeBackupPolicies(bucket, backupBucket),
  ]);
  return { backupBucket, storedBackups, orgPolicies, ...iam };
}

/** A bucket that is to be created has to obey the organisation policies of its own project. */
async function observeBackupPolicies(
  bucket: BackupGoal | undefined,
  found: BackupBucketFacts | undefined,
): Promise<Facts["orgPolicies"]> {
  if (!bucket || found?.bucket.state !== "absent" || !found.project.value?.parent) return {};
  return { [bucket.project]: await observeOrgPolicies(bucket.project, backupBucketUses(bucket)) };
}

/** The last round asks what could forbid the steps, which only a draft of the plan can name. */
async function observeObstacles(goal: Goal, { access, login }: Session, facts: Facts): Promise<Facts> {
  const { project } = goal;
  const situation = situationOf(goal, facts);
  const { needs, uses } = draftOf(situation);
  const earlier = facts.orgPolicies[project] ?? {};
  const unread = mayHavePolicies(access.google?.project.value)
    ? uses.filter(({ constraint }) => !earlier[constraint])
    : [];
  const [permissions, orgPolicies] = await Promise.all([
    observePermissions(login, furtherTests(situation, needs)),
    observeOrgPolicies(project, unread),
  ]);
  return {
    ...facts,
    permissions: { ...facts.permissions, ...permissions },
    orgPolicies: { ...facts.orgPolicies, [project]: { ...earlier, ...orgPolicies } },
  };
}

/** With the file's name in it, the checksum stops applying when the version or the architecture changes. */
async function readChecksum({ etcdVersion, architecture }: Settings): Promise<string> {
  return checksumIn(await downloadChecksums(etcdVersion, OFFICIAL_DOWNLOAD_BASE_URL), architecture).line;
}
