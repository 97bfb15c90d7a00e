/** An API that is disabled in a project. */
export interface DisabledApi {
  readonly api: string;
  /** Usually the project's number. For a service account's calls, it is often that of the account's own project. */
  readonly project: string;
}

/** Reads the API and the project from the link in Google's `SERVICE_DISABLED` message. */
export function disabledApiIn(message: string): DisabledApi | undefined {
  const [, api, project] = /\/apis\/api\/([\w.-]+)\/overview\?project=([\w-]+)/.exec(message) ?? [];
  return api && project ? { api, project } : undefined;
}

export function enableCommand(apis: readonly string[], project: string): string {
  return `gcloud services enable ${apis.join(" ")} --project=${project}`;
}

/** Whether a call failed for lack of a permission. Google reports a disabled API with the same status. */
export function isDenied(message: string): boolean {
  return /does not have (permission|storage\.)|PERMISSION_DENIED/.test(message) && !disabledApiIn(message);
}

export function isNotFound(message: string): boolean {
  return /NOT_FOUND|not found: 404/.test(message);
}

/** IAM needs up to a minute to learn of a new service account. Until then, the error depends on how a command uses it. */
export const ACCOUNT_NOT_PROPAGATED = {
  /** The command grants a role to one member whose name we chose: the account, or a new identity pool. */
  asMember: /does not exist/,
  /** The command also adds a member that the user typed, and waiting does not help with a misspelled one. */
  amongOtherMembers: /Service account \S+ does not exist/,
  /**
   * The command may change the account's own policy. Google's "may not exist" is also its answer to a missing permission,
   * so use this only for an account that the same run creates.
   */
  justCreated: /does not exist|may not exist|NOT_FOUND/,
};
