import { bucketOf, revokeCommand } from "../backups/storage.ts";
import { progress, withProgress } from "../terminal.ts";
import { Wait } from "../wait.ts";
import type { RestoreContext } from "./context.ts";
import { hasBegunOnNewDisks } from "./stage.ts";
import { untilInterrupted } from "./steps.ts";

/** Google says that an IAM change can take 7 minutes to propagate. */
const IAM_PROPAGATION = { limitS: 420, pauseS: 30 };
/** remote/host/storage.py puts this field into its error, which reaches the tool only as text if a phase has failed. */
const DENIED_BUCKET = /\[denied-bucket=([^\]]+)\]/g;

/** The controllers' read access to a backup's bucket. They normally have none, so that one controller cannot read old secrets. */
export class ReadAccess {
  private readonly context: RestoreContext;
  readonly bucket: string;
  private readonly granted = new Set<string>();
  /** Whether the access comes from the unfinished restore that this run continues, aborts or replaces. */
  private readonly isInherited: boolean;
  /** Why the policy could not be read. The marker then says that the access is the user's, so none may be granted. */
  private policyError: unknown;

  constructor(address: string, context: RestoreContext) {
    this.context = context;
    const { ownsAccess, backup } = context.restore;
    this.bucket = bucketOf(address);
    this.isInherited =
      (ownsAccess && bucketOf(backup) === this.bucket) ||
      // No controller has a marker that could tell another checkout of this restore.
      (backup !== address && hasBegunOnNewDisks(address, context));
  }

  /** Whether the restore may revoke the access when it ends. Ask before anything is granted, and record the answer. */
  async isOwnedByRestore(): Promise<boolean> {
    if (!this.context.options.grant) return false;
    return this.isInherited || (await this.currentReaders())?.length === 0;
  }

  /** Returns whether it granted the access to an account for the first time in this run. */
  async grant(): Promise<boolean> {
    const { options, signal, stack, storage } = this.context;
    if (!options.grant) return false;
    if (this.policyError) throw this.policyError;
    const readers = await storage.readersOf(this.bucket);
    // On a new stack, the service account exists only after the first `pulumi up`.
    const accounts = stack.facts().accounts.filter((account) => !readers.includes(account));
    const hasNewAccount = accounts.some((account) => !this.granted.has(account));
    for (const account of accounts) {
      await withProgress(
        `Letting ${account} read gs://${this.bucket}`,
        storage.grantRead(this.bucket, account),
      ).catch((error: Error) => {
        // Ctrl-C also ends gcloud, which may have changed the policy by then.
        if (signal.aborted) this.granted.add(account);
        throw error;
      });
      this.granted.add(account);
    }
    return hasNewAccount;
  }

  /** Runs `work`. If the bucket turns a controller away, grants the access and repeats it until that has propagated. */
  async grantIfDenied<T>(work: () => Promise<T>): Promise<T> {
    const { options, signal, clock } = this.context;
    const wait = new Wait({ ...IAM_PROPAGATION, signal }, clock);
    const pause = () => wait.pause("the bucket's IAM change, which can take a few minutes to propagate");
    for (;;) {
      try {
        return await work();
      } catch (error) {
        if (!options.grant || !this.isDenial(error as Error)) throw error;
        if (!(await this.grant()) && !(await untilInterrupted(pause, this.context))) throw error;
      }
    }
  }

  /** Leaves the bucket's policy as this run found it. */
  revokeGranted(): Promise<void> {
    return this.revoke(this.granted);
  }

  /** Revokes what the restore has granted, in this run or an earlier one, and points out any access that remains. */
  async release(): Promise<void> {
    if (!this.isTemporary()) return;
    await this.revoke(new Set([...this.granted, ...(this.isInherited ? this.context.facts.accounts : [])]));
    await this.pointOutReaders();
  }

  /** Points out access that neither this run nor a restore has granted. A run that was killed may have left it. */
  async pointOutEarlierGrant(): Promise<void> {
    if (this.isTemporary() && this.granted.size === 0 && !this.context.restore.backup)
      await this.pointOutReaders();
  }

  /** If the bucket also has etcd's release, a replaced VM would be unable to download that without the access. */
  private isTemporary(): boolean {
    const { facts, options } = this.context;
    return options.grant && !`${facts.releaseUrl}/`.startsWith(`gs://${this.bucket}/`);
  }

  private async pointOutReaders(): Promise<void> {
    for (const account of (await this.currentReaders()) ?? [])
      progress(
        `note: the controllers can still read gs://${this.bucket}. To revoke that: ${revokeCommand(this.bucket, account)}`,
      );
  }

  /** The controllers' accounts that the bucket's policy lets read, or undefined if the policy cannot be read. */
  private async currentReaders(): Promise<string[] | undefined> {
    const { facts, storage } = this.context;
    try {
      return (await storage.readersOf(this.bucket)).filter((account) => facts.accounts.includes(account));
    } catch (error) {
      this.policyError = error;
      return undefined;
    }
  }

  /** A 403 from another bucket, such as the one with etcd's release, does not go away by waiting. */
  private isDenial({ message }: Error): boolean {
    const denials = [...message.matchAll(DENIED_BUCKET)];
    return denials.length > 0 && denials.every(([, bucket]) => bucket === this.bucket);
  }

  private async revoke(accounts: Iterable<string>): Promise<void> {
    for (const account of accounts)
      await withProgress(
        `Revoking the controllers' read access to gs://${this.bucket}`,
        this.context.storage.revokeRead(this.bucket, account),
      ).catch((error: Error) =>
        progress(`warning: ${account} may still be able to read the backups: ${error.message}`),
      );
  }
}
