// The look-ups in Cloud KMS, IAM and Cloud Monitoring.

import { Monitoring } from "../../alerts/monitoringApi.ts";
import { gcloudJson } from "../../gcloud.ts";
import type { Policy } from "../../iamPolicy.ts";
import { type Fact, factOf, known } from "../../preflight/fact.ts";
import { disabledApiIn, isNotFound } from "../../preflight/googleErrors.ts";
import type { IamResource } from "../../preflight/iam.ts";
import { readPolicy } from "../../preflight/lookUps.ts";
import type { Login } from "../../preflight/tools.ts";
import type { Situation } from "../decide/answers/situation.ts";
import type {
  Facts,
  Key,
  MonitoringFacts,
  Pool,
  Provider,
  ServiceAccount,
  StateFacts,
} from "../facts/facts.ts";
import { partsOfKey } from "../goal/backend.ts";
import type { Goal } from "../goal/goal.ts";

/** As long as the window of the alert for a member that is down. */
const RECENT_MINUTES = 15;

export async function observeKey({ backend }: Goal): Promise<Pick<StateFacts, "key" | "keyRings">> {
  if (!("bucket" in backend)) return {};
  const key = await factOf(gcloudJson<Key>("kms", "keys", "describe", backend.key), isNotFound);
  if (key.state !== "absent" || backend.isKeyGiven) return { key };
  const rings = gcloudJson<{ name: string }[]>("kms", "keyrings", "list", ...partsOfKey(backend.key).place);
  return { key, keyRings: await factOf(rings.then((list) => list.map(({ name }) => name))) };
}

export function observeAccounts(project: string): Promise<Fact<ServiceAccount[]>> {
  return factOf(gcloudJson<ServiceAccount[]>("iam", "service-accounts", "list", `--project=${project}`));
}

export function observePolicy(on: IamResource, ...flags: string[]): Promise<Fact<Policy>> {
  return factOf(readPolicy(on, ...flags), isNotFound);
}

export async function observePool(project: string): Promise<NonNullable<Facts["pool"]>> {
  const read = <T>(...args: string[]) =>
    gcloudJson<T>("iam", "workload-identity-pools", ...args, `--project=${project}`, "--location=global");
  const found = await factOf(read<Pool>("describe", "github"), isNotFound);
  if (found.state !== "known") return found;
  const pool = found.value;
  if (pool.state === "DELETED") return known({ pool, providers: [] });
  const list = read<Provider[]>("providers", "list", "--show-deleted", "--workload-identity-pool=github");
  return factOf(list.then((providers) => ({ pool, providers })));
}

/** If the alerts are off, only the policies matter, because they may have to be deleted. */
export function observeMonitoring(
  { project, access, alerts }: Situation,
  login: Login,
): Promise<Fact<MonitoringFacts>> {
  const monitoring = new Monitoring(project, login);
  const lists = Promise.all([
    monitoring.policies(),
    alerts === "on" ? monitoring.channels() : [],
    alerts === "on" ? monitoring.reportingClusters(RECENT_MINUTES) : [],
  ]);
  return factOf(
    lists.then(([policies, channels, reporting]) => ({ policies, channels, reporting })),
    // An API that is disabled in the login's own project says nothing about this one.
    (message) => [project, access.project?.projectNumber].includes(disabledApiIn(message)?.project ?? ""),
  );
}
