import { controllersOf } from "../../core/etcd/topology.ts";
import { gcloudJson } from "../gcloud.ts";
import { attempt, type CheckResult, ok, problem } from "../preflight/checkResult.ts";
import { grantCommand, onProject, onServiceAccount } from "../preflight/iam.ts";
import { IAM_API, OS_LOGIN_APIS } from "../preflight/project.ts";
import { LOGIN_ROLE, TOKEN_CREATOR_ROLE } from "../preflight/roleTable.ts";
import { loginKeys } from "./leftovers.ts";
import type { Scenario } from "./scenario.ts";

/** Whether the settings from `--settings` keep the throwaway cluster apart from real ones. */
export interface Isolation {
  readonly results: readonly CheckResult[];
  /** True if a real cluster is known to be affected, which `--force` cannot override. */
  readonly isShared: boolean;
}

/**
 * A real cluster's stack file can name its OS Login account and its addresses. This asks Google whether they are in use.
 *
 * @param user who runs the selftest, as an IAM policy names them.
 */
export async function checkIsolation(scenario: Scenario, user?: string): Promise<Isolation> {
  const [login, addresses] = await Promise.all([
    checkLoginAccount(scenario, user),
    attempt("Addresses", () => checkAddresses(scenario)),
  ]);
  return {
    results: [...login.results, ...addresses],
    isShared: login.isShared || addresses.some(({ status }) => status === "problem"),
  };
}

/**
 * A key in an account's OS Login profile opens every VM that the account may log in to. Each cluster keeps its deploy
 * key there, so an account without keys belongs to no cluster.
 */
async function checkLoginAccount(scenario: Scenario, user: string | undefined): Promise<Isolation> {
  const { loginAccount } = scenario;
  if (!loginAccount) return { results: [], isShared: false };
  const fix = useOwnAccount(scenario.project, user);
  const check = "osLoginServiceAccount";
  try {
    const isShared = (await loginKeys(scenario)).length > 0;
    const inUse = `${loginAccount} already has an SSH key, so a cluster uses it. The selftest's key would be root on that cluster`;
    const result = isShared ? problem(check, inUse, fix) : ok(check, `no cluster uses ${loginAccount}`);
    return { results: [result], isShared };
  } catch (error) {
    // Starting anyway could give the selftest's key root on a real cluster, so that takes `--force`.
    const unknown = `cannot tell whether a cluster uses ${loginAccount}: ${(error as Error).message}`;
    const grant = `get ${TOKEN_CREATOR_ROLE} on the account. If a cluster uses it, ${fix}`;
    return { results: [problem(check, unknown, grant)], isShared: false };
  }
}

/** A sentence, followed by the commands that give the selftest an OS Login account of its own. */
export function useOwnAccount(project: string, user: string | undefined): string {
  const email = `etcd-selftest@${project}.iam.gserviceaccount.com`;
  const script = [
    `gcloud services enable ${[IAM_API, ...OS_LOGIN_APIS].join(" ")} --project=${project}`,
    `gcloud iam service-accounts create etcd-selftest --project=${project}`,
    // IAM takes up to a minute to learn of a new account.
    "sleep 60",
    grantCommand(onProject(project), `serviceAccount:${email}`, LOGIN_ROLE),
    grantCommand(onServiceAccount(email, project), user, TOKEN_CREATOR_ROLE),
  ].join(" &&\n");
  return `create an account for the selftest, and set osLoginServiceAccount to ${email} in a copy of the file for --settings:\n${script}`;
}

/** Each cluster reserves its controllers' addresses, even while a VM is missing. A new network has no reservations. */
async function checkAddresses({
  settings,
  project,
  settingsProject = project,
}: Scenario): Promise<CheckResult[]> {
  const { subnetwork, subnetCidr } = settings;
  if (!subnetwork) return [];
  type Address = { readonly name: string; readonly address: string; readonly subnetwork?: string };
  const lists = await Promise.all(
    [...new Set([project, settingsProject])].map((id) =>
      gcloudJson<Address[]>("compute", "addresses", "list", `--project=${id}`),
    ),
  );
  const wanted = controllersOf(settings).map(({ ip }) => ip);
  const taken = lists
    .flat()
    .find((reserved) => reserved.subnetwork?.endsWith(`/${subnetwork}`) && wanted.includes(reserved.address));
  if (!taken) return [ok("Addresses", `no cluster has reserved ${wanted.join(", ")}`)];
  return [
    problem(
      "Addresses",
      `with subnetCidr ${subnetCidr}, the selftest needs ${taken.address}, which is reserved for ${taken.name}`,
      "in a copy of the file for --settings, set subnetCidr to an unused /27 of that subnet",
    ),
  ];
}
