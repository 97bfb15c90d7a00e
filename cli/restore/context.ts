import type { Route, Target } from "../../core/toolCommand.ts";
import { bucketOf, type Storage } from "../backups/storage.ts";
import type { Clock } from "../clock.ts";
import type { Machines } from "../members/machines.ts";
import type { Membership } from "../members/membership.ts";
import { type Surveyed, survey } from "../members/survey.ts";
import { withProgress } from "../terminal.ts";
import type { RestoreStack, StackFacts } from "./restoreStack.ts";
import {
  hasKnownRecords,
  type Marker,
  newestMarker,
  type RestoreEvidence,
  type RestoreProgress,
  restoreProgress,
  STAGES,
} from "./stage.ts";

export interface RestoreOptions extends Target, Route {
  readonly bucket?: string | undefined;
  readonly bucketProject?: string | undefined;
  readonly etcdVersion?: string | undefined;
  readonly dryRun?: boolean | undefined;
  readonly again?: boolean | undefined;
  readonly ignoreSurvivors?: boolean | undefined;
  readonly allowDeletions?: boolean | undefined;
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
  readonly clock: Clock;
  /** Call this before the first change. From then on, an interrupt aborts `signal` instead of ending the process. */
  readonly beginChanges: () => void;
  readonly signal: AbortSignal;
}

/** What was found before anything was changed. */
export interface RestoreContext extends RestoreIo, RestoreEvidence, Membership {
  readonly options: RestoreOptions & { readonly configKey: string };
  readonly facts: StackFacts;
  readonly restore: RestoreProgress;
  readonly now: Date;
}

/** The marker comes from a controller, and its key becomes an argument of `pulumi config`. */
const PLAIN_KEY = /^\w[\w.:-]*$/;

export async function readContext(given: RestoreOptions, io: RestoreIo): Promise<RestoreContext> {
  const facts = io.stack.facts();
  const members = await withProgress("Asking the controllers", survey(facts.controllers));
  const options = withRecordedOptions(
    given,
    given.continue || given.abort ? newestMarker(members) : undefined,
  );
  // An abort does not depend on the answer, so it does not wait for Google.
  const names = given.abort ? [] : withUnexaminedDisk(members, facts);
  const machines: Machines =
    names.length > 0 ? await withProgress("Asking Google Cloud", io.stack.machines(names)) : new Map();
  const evidence = { facts, members, machines, configured: io.stack.config(options.configKey) };
  const restore = restoreProgress(evidence);
  // Consent to lose the survivors' data does not cover writes that they have accepted since.
  const ignoreSurvivors =
    STAGES[restore.stage].protects === "nothing" ? options.ignoreSurvivors : given.ignoreSurvivors;
  return {
    ...io,
    ...evidence,
    joins: facts.joins,
    options: { ...options, ignoreSurvivors },
    restore,
    now: new Date(),
  };
}

function withUnexaminedDisk(members: readonly Surveyed[], { diskOwners }: StackFacts): string[] {
  const names = new Set([...members.map(({ controller }) => controller.name), ...diskOwners]);
  for (const { controller } of members.filter(hasKnownRecords)) names.delete(controller.name);
  return [...names];
}

/** Adds the options that a restore was begun with to those that were given now. */
function withRecordedOptions(given: RestoreOptions, marker: Marker | undefined): RestoreContext["options"] {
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
