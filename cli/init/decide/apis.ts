import { type Access, type AccessFacts, checkAccess } from "../../preflight/access.ts";
import { notChecked, problem } from "../../preflight/checkResult.ts";
import { type DisabledApi, enableCommand } from "../../preflight/googleErrors.ts";
import { checkPermissions } from "../../preflight/permissions.ts";
import { apisFor, COMPUTE_API, IAM_API, KMS_API, STORAGE_API } from "../../preflight/project.ts";
import { installerNeed } from "../../preflight/roles.ts";
import type { Facts } from "../facts/facts.ts";
import type { Goal } from "../goal/goal.ts";
import type { Action } from "./action.ts";
import type { Situation } from "./answers/situation.ts";
import type { Plan } from "./plan.ts";

/** Without these, `init` cannot tell what exists, so it enables them first. */
const LOOK_UP_APIS = [COMPUTE_API, IAM_API, KMS_API, STORAGE_API];

/** The first checks, for the APIs that the goal needs. */
export function accessOf({ project, settings, backend }: Goal, facts: AccessFacts): Access {
  const hasKey = "bucket" in backend;
  return checkAccess(project, facts, [...apisFor(settings), ...(hasKey ? [KMS_API] : [])], hasKey);
}

export function enableApis(apis: readonly string[], project: string): Action[] {
  const action: Action = {
    title: `Enable ${apis.join(", ")}`,
    command: enableCommand(apis, project),
    needs: installerNeed("serviceusage.services.enable", project),
  };
  return apis.length > 0 ? [action] : [];
}

export function enableLookUpApis({ project }: Goal, { disabledApis = [] }: Access): Action | undefined {
  return enableApis(
    disabledApis.filter((api) => LOOK_UP_APIS.includes(api)),
    project,
  )[0];
}

export function enableOtherApis({ project, access: { disabledApis = [] } }: Situation): Action[] {
  return enableApis(
    disabledApis.filter((api) => !LOOK_UP_APIS.includes(api)),
    project,
  );
}

/** The plan of the first step, which only enables the APIs for the look-ups. */
export function planLookUpApis(
  goal: Goal,
  access: Access,
  enable: Action,
  permissions: Facts["permissions"],
): Plan {
  const apis = access.disabledApis?.filter((api) => LOOK_UP_APIS.includes(api));
  const detail = `the rest of the setup, because these APIs are disabled: ${apis?.join(", ")}`;
  // An audit that has seen nothing must not pass.
  const unchecked = goal.github?.isAudit
    ? problem("Google Cloud", `the audit could not check ${detail}`, "enable them, and run init again")
    : notChecked("Google Cloud", detail);
  const allowed = checkPermissions(access.member, enable.needs ? [enable.needs] : [], permissions);
  return { results: [...access.results, ...allowed, unchecked], actions: [enable] };
}

/** Whether an API that Google calls disabled is one that this run enables. Waiting helps with no other. */
export function isPropagating(disabled: DisabledApi | undefined, { project }: Goal, access: Access): boolean {
  if (!disabled || !access.disabledApis?.includes(disabled.api)) return false;
  const number = access.project?.projectNumber;
  return number === undefined || [project, number].includes(disabled.project);
}
