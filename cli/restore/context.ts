import type { RestoreState } from "../../client/requests";
import { includesBackup } from "../../core/etcd/backup";
import type { Route, Target } from "../../core/toolCommand";
import { bucketOf, type Storage } from "../backups/storage";
import { reached, restoreInProgress, type Surveyed, survey } from "../members/survey";
import { withProgress } from "../terminal";
import type { RestoreStack, StackFacts } from "./restoreStack";

export interface RestoreOptions extends Target, Route {
  readonly bucket?: string | undefined;
  readonly bucketProject?: string | undefined;
  readonly etcdVersion?: string | undefined;
  readonly again?: boolean | undefined;
  readonly ignoreSurvivors?: boolean | undefined;
  /** Whether the command may grant the controllers read access to the bucket. */
  readonly grant: boolean;
  /** The configuration key from which the program reads `restoreFrom`. */
  readonly configKey?: string | undefined;
  /** Either of these two takes up the restore in progress, with the options that it was begun with. */
  readonly continue?: boolean | undefined;
  readonly abort?: boolean | undefined;
  readonly yes?: boolean | undefined;
}

/** What a restore needs from outside. Tests use fakes. */
export interface RestoreIo {
  readonly stack: RestoreStack;
  readonly storage: Storage;
  readonly pause: (seconds: number) => Promise<unknown>;
  /** Call this before the first change. From then on, an interrupt aborts `signal` instead of ending the process. */
  readonly beginChanges: () => void;
  readonly signal: AbortSignal;
}

/**
 * What was found before anything was changed. Every run works out what is left to do from the stack's configuration, its
 * state and the controllers' disks.
 */
export interface RestoreContext extends RestoreIo {
  readonly options: RestoreOptions & { readonly configKey: string };
  readonly facts: StackFacts;
  readonly members: readonly Surveyed[];
  /** The restore in progress, as the controllers record it. */
  readonly marker: RestoreState["inProgress"] | undefined;
  /** `restoreFrom` in the stack's configuration. */
  readonly configured: string;
  readonly now: Date;
}

/** The marker comes from a controller, and its key becomes an argument of `pulumi config`. */
const PLAIN_KEY = /^\w[\w.:-]*$/;

export async function readContext(given: RestoreOptions, io: RestoreIo): Promise<RestoreContext> {
  const facts = io.stack.facts();
  const members = await withProgress("Asking the controllers", survey(facts.controllers));
  const marker = restoreInProgress(members);
  const options = withRecordedOptions(given, given.continue || given.abort ? marker : undefined);
  return {
    ...io,
    options,
    facts,
    members,
    marker,
    configured: io.stack.config(options.configKey),
    now: new Date(),
  };
}

/** Adds the options that a restore was begun with to those that were given now. */
function withRecordedOptions(
  given: RestoreOptions,
  marker: RestoreContext["marker"],
): RestoreContext["options"] {
  // The project is needed only for a bucket that is not the stack's own.
  const upload =
    marker?.bucketProject && !given.bucket
      ? { bucket: bucketOf(marker.backup), bucketProject: marker.bucketProject }
      : {};
  return {
    ...given,
    ...upload,
    configKey: given.configKey ?? PLAIN_KEY.exec(marker?.configKey ?? "")?.[0] ?? "restoreFrom",
    grant: given.grant && marker?.grant !== false,
    ignoreSurvivors: given.ignoreSurvivors || marker?.ignoreSurvivors === true,
  };
}

/**
 * The backup of a restore that was begun and has not finished, or an empty string. Until etcd is about to be stopped,
 * only the configuration shows it.
 */
export function unfinishedRestore({ marker, configured, facts }: RestoreContext): string {
  return marker?.backup ?? (includesBackup(facts.restoredBackups, configured) ? "" : configured);
}

/** Whether members have started on this backup. From then on, stopping them or restoring it again would lose writes. */
export function hasStartedOn(address: string, { facts, members }: RestoreContext): boolean {
  const known = [
    facts.lastRestoreFrom,
    ...reached(members).flatMap(({ status }) => status.restore.history),
    // The outputs outlive the disks, and an earlier backup may be restored again once all of those are lost.
    ...(reached(members).some(({ status }) => status.hasData) ? facts.restoredBackups : []),
  ];
  return includesBackup(known, address);
}
