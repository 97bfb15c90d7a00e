import { at, jsonOf } from "../../core/json.ts";
import { ownAccountId } from "../../core/plan/vmShape.ts";
import { bindingsIn, Policy } from "../iamPolicy.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../preflight/googleErrors.ts";
import { retry } from "../wait.ts";
import { CommandError } from "./runChild.ts";
import type { Scenario } from "./scenario.ts";
import type { Workspace } from "./workspace.ts";

/** Google says that an IAM change usually takes 2 minutes to propagate, and sometimes 7. */
const IAM_PROPAGATION = { limitS: 420, pauseS: 30, what: "an IAM change to propagate" };

/** What the steps need from the workspace. */
type Commands = Pick<Workspace, "gcloud" | "tool">;

/** Backs up and restores as a user would: with the grants of docs/operate/backup.md, and the tool's own commands. */
export class Backups {
  private readonly scenario: Scenario;
  private readonly workspace: Commands;
  private readonly signal: AbortSignal;
  private readonly url: string;
  /** The controllers' service account, as an IAM policy names it. */
  private readonly member: string;

  constructor(scenario: Scenario, workspace: Commands, signal: AbortSignal) {
    this.scenario = scenario;
    this.workspace = workspace;
    this.signal = signal;
    const { bucket, project, prefix, settings } = scenario;
    const ownAccount = `${ownAccountId(prefix)}@${project}.iam.gserviceaccount.com`;
    this.url = `gs://${bucket}`;
    this.member = `serviceAccount:${settings.serviceAccountEmail || ownAccount}`;
  }

  /** The controllers may add backups, but not read them. `restore` has to grant that itself. */
  async createBucket(): Promise<void> {
    const { workspace, signal, url } = this;
    const options = [
      `--location=${this.scenario.settings.region}`,
      "--uniform-bucket-level-access",
      "--public-access-prevention",
      // With soft delete, Google would keep the bucket for a week after the clean-up.
      "--soft-delete-duration=0",
    ];
    await workspace.gcloud(["storage", "buckets", "create", url, ...options], { signal });
    const binding = [`--member=${this.member}`, "--role=roles/storage.objectCreator"];
    await retry({ ...IAM_PROPAGATION, signal, when: printed(ACCOUNT_NOT_PROPAGATED.asMember) }, () =>
      workspace.gcloud(["storage", "buckets", "add-iam-policy-binding", url, ...binding], { signal }),
    );
  }

  /** Returns the new backup's address. @throws Error unless `backup list` shows it too. */
  async take(): Promise<string> {
    const { workspace, signal } = this;
    const made = await this.backUp();
    const address = String(at(jsonOf(made), "address"));
    const listing = await workspace.tool(["backup", "list", "--format=json"], { signal });
    const listed = [at(jsonOf(listing), "backups") ?? []].flat();
    if (!listed.some((backup) => at(backup, "address") === address))
      throw new Error(`\`backup\` saved ${address}, but \`backup list\` does not show it`);
    return address;
  }

  /** Runs `backup` until the controllers' permission has propagated, and returns its JSON. */
  backUp(...flags: string[]): Promise<string> {
    const { workspace, signal } = this;
    return retry({ ...IAM_PROPAGATION, signal, when: printed(/\b403\b/) }, () =>
      workspace.tool(["backup", "--format=json", ...flags], { signal }),
    );
  }

  /** `restore` only warns if it cannot revoke the controllers' read access, so this checks the bucket's policy. */
  async restore(address: string): Promise<void> {
    const { workspace, signal, url, member } = this;
    await workspace.tool(["restore", address, "--yes"], { signal });
    const policy = await workspace.gcloud(["storage", "buckets", "get-iam-policy", url, "--format=json"], {
      signal,
    });
    // Nobody else uses this bucket, so any other binding is a leftover, with or without a condition.
    const roles = bindingsIn(Policy.parse(JSON.parse(policy)), { countConditional: true })
      .filter((binding) => binding.member === member)
      .map(({ role }) => role);
    if (roles.join() !== "roles/storage.objectCreator")
      throw new Error(
        `after the restore, the controllers should only be able to add backups, but have ${roles.join(", ") || "no role"} on the bucket`,
      );
  }
}

function printed(pattern: RegExp): (error: Error) => boolean {
  return (error) => error instanceof CommandError && pattern.test(error.output);
}
