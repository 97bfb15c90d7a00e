import { singleMemberNeeds } from "../etcd/defects.ts";
import { controllersOf } from "../etcd/topology.ts";
import { parseVersion } from "../etcd/version.ts";
import { type Settings, settingNamed } from "../settings/index.ts";
import { type DataDisks, dataLossProblem, isReplaced, replacedDisks } from "./dataDisks.ts";
import { defaultReachProblem } from "./defaultReach.ts";
import {
  immutableSettingsProblem,
  leftoverProblem,
  nameConflictProblem,
  projectProblem,
} from "./foundations.ts";
import type { LastRun } from "./lastRun.ts";
import { localSsdProblem } from "./localSsd.ts";
import { listed } from "./messages.ts";
import type { Observed } from "./observed.ts";
import { ownAccountProblem } from "./ownAccount.ts";
import { ownCaProblems } from "./ownCa.ts";
import { protectedDisksAdvice, protectionProblem } from "./protection.ts";
import { regionProblem } from "./region.ts";
import { pendingBackup, restoreOverDisksProblem, restoreProblem } from "./restore.ts";
import { stepProblems } from "./steps.ts";

/** Returns the reasons to refuse a run, each with its fix. */
export function refusalsOf(
  observed: Observed,
  settings: Settings,
  disks: { present: DataDisks; declared: DataDisks },
) {
  const { last } = observed;
  const unknown = (observed.unknown ?? []).filter((name) => settingNamed(name)?.output === "planned");
  if (last && unknown.length > 0) return unknown.map(unknownProblem);
  const moved = projectProblem(observed);
  if (moved) return [moved];
  const backup = pendingBackup(observed, settings);
  const clusterProblems = last
    ? runningClusterProblems({ ...observed, last }, settings, disks, backup !== "")
    : [
        regionProblem(observed, settings),
        // The outputs can be missing although the members have served. Another stack's disks are not ours to delete.
        nameConflictProblem(observed, settings) || replacedDisksProblem(observed, settings, disks),
        leftoverProblem(observed, settings),
        singleMemberProblem(settings),
        protectionProblem(observed, settings),
      ];
  const restore = restoreProblem(backup, settings);
  const ownCa = ownCaProblems(observed, settings, new Date());
  const localSsd = localSsdProblem(observed, settings);
  const account = ownAccountProblem(observed, settings);
  const suspended = suspendedVmProblems(observed);
  const reach = defaultReachProblem(observed);
  return [restore, localSsd, account, reach, ...suspended, ...clusterProblems, ...ownCa].filter(Boolean);
}

function replacedDisksProblem(
  observed: Observed,
  settings: Settings,
  { present, declared }: { present: DataDisks; declared: DataDisks },
): string {
  const problem = dataLossProblem(present, declared, settings.acceptDataLoss, observed.last?.disks);
  // The refusal for protected VMs has its own steps, which unprotect the disks too.
  if (!problem || protectionProblem(observed, settings)) return problem;
  return [problem, protectedDisksAdvice(observed, settings)].filter(Boolean).join("\n");
}

function unknownProblem(name: string): string {
  return `${name}: its value is unknown, so the effect on the VMs cannot be predicted; create its resource first, with a \`pulumi up\` in which the cluster keeps the old value`;
}

function suspendedVmProblems({ controllers }: Observed): string[] {
  const found = Object.entries(controllers).filter(([, { vm }]) => vm?.isSuspended);
  return found.map(
    ([name, { vm }]) =>
      `${name}: its VM is suspended; run \`gcloud compute instances resume ${name} --zone=${vm?.zone} --project=${vm?.project}\``,
  );
}

/** Returns the refusals that apply only to an existing cluster. */
function runningClusterProblems(
  observed: Observed & { last: LastRun },
  settings: Settings,
  { present, declared }: { present: DataDisks; declared: DataDisks },
  isRestoring: boolean,
): string[] {
  const { last } = observed;
  const fixed = immutableSettingsProblem(last, settings);
  // A new region would also replace every data disk. Return early, because `acceptDataLoss` cannot allow that.
  if (fixed) return [fixed];
  const steps = [
    ...stepProblems(last, settings, isRestoring),
    // An existing single-member cluster is not refused, because it takes an `up` to repair or upgrade it.
    last.addresses.length > 1 ? singleMemberProblem(settings) : "",
    isRestoring ? "" : soleDiskProblem(last, settings, { present, declared }),
  ];
  return [
    listed("a running cluster cannot make this change in one step:", steps.filter(Boolean)),
    isRestoring
      ? restoreOverDisksProblem(replacedDisks(present, declared))
      : replacedDisksProblem(observed, settings, { present, declared }),
    protectionProblem(observed, settings),
  ];
}

/**
 * New members join after the disks have been replaced, and a member never copies the data from those that are leaving.
 * So while a cluster grows from one member or shrinks to one, that member could not refill a new disk.
 */
function soleDiskProblem(
  { addresses }: LastRun,
  settings: Settings,
  { present, declared }: { present: DataDisks; declared: DataDisks },
): string {
  const [was, now] = [addresses.length, settings.controllerCount];
  if (was === now || Math.min(was, now) > 1) return "";
  const name = controllersOf(settings)[0]?.name ?? "";
  const [disk, next] = [present[name], declared[name]];
  if (!disk || !next || !isReplaced(disk, next)) return "";
  const step =
    now > was
      ? "add the members with the settings that match that disk"
      : `replace the disks with controllerCount ${was}`;
  return `controllerCount: got ${now}, but this run also replaces the data disk of ${name}, which would have no member to copy the data from; first ${step}`;
}

function singleMemberProblem({ controllerCount, etcdVersion }: Settings): string {
  const version = parseVersion(etcdVersion);
  const needed = controllerCount === 1 && version ? singleMemberNeeds(version) : undefined;
  return needed
    ? `etcdVersion: got ${JSON.stringify(etcdVersion)}; a single member can lose acknowledged writes on this version: use ${needed} or later, or set controllerCount to 3`
    : "";
}
