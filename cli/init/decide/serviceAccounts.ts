import { shellQuote } from "../../../core/controller/shell.ts";
import { projectOfAccount } from "../../../core/serviceAccounts.ts";
import { observed } from "../../preflight/fact.ts";
import { installerNeed } from "../../preflight/roles.ts";
import type { Action } from "./action.ts";
import type { Situation } from "./answers/situation.ts";

/** Undefined if the account belongs to another project, or the project's accounts cannot be listed. */
export function accountExists({ project, facts }: Situation, email: string): boolean | undefined {
  if (projectOfAccount(email) !== project) return undefined;
  return observed(facts.accounts[project], "The list of accounts").value?.some(
    (account) => account.email === email,
  );
}

/** @param purpose follows the account's address in the title, as in `for the controllers`. */
export function createAccount(
  email: string,
  purpose: string,
  names?: { displayName: string; description: string },
): Action {
  const [id = "", project = ""] = [email.split("@")[0], projectOfAccount(email)];
  const flags = names ? [`--display-name=${names.displayName}`, `--description=${names.description}`] : [];
  return {
    title: `Create the service account ${email} ${purpose}`,
    command: `gcloud iam service-accounts create ${[id, ...flags, `--project=${project}`].map(shellQuote).join(" ")}`,
    needs: installerNeed("iam.serviceAccounts.create", project),
  };
}
