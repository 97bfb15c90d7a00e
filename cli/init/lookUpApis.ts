import { notChecked, problem } from "../preflight/checkResult.ts";
import { checkPermissions } from "../preflight/permissions.ts";
import { checkAccess, type ProjectAccess } from "../preflight/preflight.ts";
import { apisFor, COMPUTE_API, IAM_API, STORAGE_API } from "../preflight/project.ts";
import { enableApis } from "./action.ts";
import type { Goal } from "./goal.ts";
import type { Inventory } from "./inventory.ts";
import { KMS_API } from "./stateKey.ts";

/** Without these, `init` cannot tell what exists. */
const LOOK_UP_APIS = [COMPUTE_API, IAM_API, KMS_API, STORAGE_API];

/** What the first checks found out. The disabled APIs are split by when `init` enables them. */
export interface Access extends ProjectAccess {
  readonly lookUpApis: readonly string[];
  readonly otherApis: readonly string[];
}

export async function checkGoalAccess({ project, settings, backend }: Goal): Promise<Access> {
  const hasKey = "bucket" in backend;
  const access = await checkAccess(project, [...apisFor(settings), ...(hasKey ? [KMS_API] : [])], hasKey);
  const { disabledApis = [] } = access;
  return {
    ...access,
    lookUpApis: disabledApis.filter((api) => LOOK_UP_APIS.includes(api)),
    otherApis: disabledApis.filter((api) => !LOOK_UP_APIS.includes(api)),
  };
}

/** The step that enables the APIs for the look-ups. Undefined if they are all enabled. */
export async function inspectLookUpApis(goal: Goal, access: Access): Promise<Inventory | undefined> {
  const { login, lookUpApis, results } = access;
  if (!login || lookUpApis.length === 0) return undefined;
  const enable = enableApis(lookUpApis, goal.project);
  const detail = `the rest of the setup, because these APIs are disabled: ${lookUpApis.join(", ")}`;
  // An audit that has seen nothing must not pass.
  const unchecked = goal.github?.isAudit
    ? problem("Google Cloud", `the audit could not check ${detail}`, "enable them, and run init again")
    : notChecked("Google Cloud", detail);
  return {
    results: [...results, ...(await checkPermissions(login, enable.needs ? [enable.needs] : [])), unchecked],
    actions: [enable],
  };
}
