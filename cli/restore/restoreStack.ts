import { basename } from "node:path";
import { z } from "zod";
import type { RunOptions } from "../../client/runProgram.ts";
import type { RestoreLimits } from "../../core/controller/phases.ts";
import { at, jsonOf, record } from "../../core/json.ts";
import { ENDED_EARLY } from "../../core/plan/messages.ts";
import { CONFIRMED_BACKUP_VARIABLE } from "../../core/plan/restore.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Route, Target } from "../../core/toolCommand.ts";
import { clusterIn } from "../clusterState.ts";
import { type Preview, readPreview } from "../guard/preview.ts";
import { lookUpMachines, type Machines } from "../members/machines.ts";
import { controllersIn, type StackController } from "../members/stackController.ts";
import { pulumi, runPulumi } from "../pulumi.ts";
import { pulumiConnectsInside } from "../ssh/access.ts";
import { configValue, openStack } from "../stack/index.ts";
import { err, progress } from "../terminal.ts";
import { computeApi } from "../verify/computeApi.ts";
import { withStackFileCopy } from "./stackFileCopy.ts";
import { type StateRecords, stateRecordsIn } from "./stateRecords.ts";

/** What a restore needs to know from the stack's state. */
export interface StackFacts extends StateRecords {
  /** The name of the `EtcdCluster`, unless the state has none yet. */
  readonly cluster: string | undefined;
  readonly controllers: readonly StackController[];
  /** Whether Pulumi last reached the controllers at their internal addresses. */
  readonly pulumiConnectsInside: boolean;
  readonly backupBucket: string;
  /** `etcdDownloadBaseUrl`. If it names a bucket, the controllers must always be able to read that bucket. */
  readonly releaseUrl: string;
  /** The service accounts of the VMs. */
  readonly accounts: readonly string[];
  /** The settings of the last `pulumi up` that succeeded, if there was one. */
  readonly limits: RestoreLimits | undefined;
  /** Whether any `pulumi up` has succeeded. Format f9972ad has no `limits` even then. */
  readonly hasFinishedUp: boolean;
  /** The controllers that had a data disk after that run. A `destroy` that failed can leave a disk without a controller. */
  readonly diskOwners: readonly string[];
}

/** `pulumi preview` has failed. The message has its errors. */
export class PreviewFailed extends Error {
  readonly preview: Preview | undefined;

  /** @param preview what Pulumi has printed all the same, unless that is not a preview. */
  constructor(message: string, preview: Preview | undefined) {
    super(message);
    this.preview = preview;
  }
}

/** What a restore does with Pulumi. Each method throws an Error with Pulumi's reason. Tests use a fake. */
export interface RestoreStack {
  facts(): StackFacts;
  /** Asks Google about the VMs and data disks of these controllers. It leaves out those that it could not look up. */
  machines(names: readonly string[]): Promise<Machines>;
  config(key: string): string;
  /** An empty value removes the key. */
  setConfig(key: string, value: string): void;
  /** Previews `up` as if this key had this value, including the resources that stay the same. Changes nothing. */
  preview(key: string, value: string): Promise<Preview>;
  /** Takes the state's lock and releases it, which a preview does not. */
  requireUnlocked(): Promise<void>;
  /**
   * @param confirmedBackup the only backup that this run has the operator's consent to restore.
   * @param replaced the URNs of resources to replace.
   */
  up(confirmedBackup: string, replaced: readonly string[]): Promise<void>;
}

const Limits = z.object({
  etcdVersion: z.string(),
  quotaBackendBytes: z.number(),
  dataDiskSizeGb: z.number(),
});

/** The real stack. `signal` interrupts the Pulumi command that is running. */
export function pulumiStack(
  target: Target & Route & { readonly verbose?: boolean | undefined },
  signal: AbortSignal,
): RestoreStack {
  const run = async (words: readonly string[], options: RunOptions = {}) => {
    const finished = await runPulumi(target, words, { ...options, signal });
    if (finished.exitCode !== 0) signal.throwIfAborted();
    return finished;
  };
  const shownWarnings = new Set<string>();
  return {
    facts: () => factsIn(openStack(target), target),
    async machines(names) {
      const state = openStack(target);
      return (await lookUpMachines(names, state, computeApi(state))).machines;
    },
    config: (key) => configValue(target, key),
    setConfig(key, value) {
      if (value) pulumi(target, ["config", "set", key, value, "--plaintext"]);
      else pulumi(target, ["config", "rm", key]);
    },
    async preview(key, value) {
      // Pulumi Cloud puts the organization in front of the name.
      const name = basename(pulumi(target, ["stack", "--show-name"]).trim());
      const words = ["preview", "--refresh", "--json", "--show-sames", `--config=${key}=${value}`];
      // `--config` saves its value in the file.
      const { exitCode, stdout, stderr } = await withStackFileCopy(target.cwd ?? ".", name, (copy) =>
        run([...words, `--config-file=${copy}`]),
      );
      if (exitCode === 0) return readPreview(jsonOf(stdout));
      const diagnostics = [at(jsonOf(stdout), "diagnostics") ?? []].flat();
      // A program that ends early can only write to stderr, which Pulumi does not count as an error.
      const errors = diagnostics.filter(
        (each) => at(each, "severity") === "error" || String(at(each, "message")).includes(ENDED_EARLY),
      );
      const messages = errors.map((each) => withoutPrefix(String(at(each, "message"))));
      throw new PreviewFailed(messages.join("\n") || withoutPrefix(stderr), previewIn(stdout));
    },
    async requireUnlocked() {
      // The stack's own resource has no provider, so refreshing only that one changes nothing.
      const urn = openStack(target).find(({ type }) => type === "pulumi:pulumi:Stack")?.urn ?? "";
      const { exitCode, stdout, stderr } = await run(["refresh", "--yes", "--skip-preview", "--target", urn]);
      if (exitCode === 0) return;
      throw new Error(
        `Pulumi cannot update the stack now: ${withoutPrefix(stderr) || diagnosticsIn(stdout)}\n` +
          "If a run was killed and has left its lock, see docs/operate/troubleshooting.md#recover-from-a-killed-run",
      );
    },
    async up(confirmedBackup, replaced) {
      const words = ["up", "--refresh", "--yes", "--skip-preview", "--suppress-outputs"];
      const flags = replaced.flatMap((urn) => ["--replace", urn]);
      const { exitCode, stdout, stderr } = await run([...words, ...flags], {
        env: { ...process.env, [CONFIRMED_BACKUP_VARIABLE]: confirmedBackup },
        onOutput: target.verbose ? err : undefined,
      });
      const diagnostics = diagnosticsIn(stdout);
      // A failed attempt may be retried without showing its error, and the next one skips the phases that succeeded.
      for (const warning of diagnostics.match(/(?<=^ +)warning: .*/gm) ?? []) {
        if (!target.verbose && !shownWarnings.has(warning)) progress(warning);
        shownWarnings.add(warning);
      }
      if (exitCode !== 0)
        throw new Error(
          `\`pulumi up\` failed:\n${`${diagnostics}\n${stderr}`.trim()}\nIf it was killed, see docs/operate/troubleshooting.md#recover-from-a-killed-run`,
        );
    },
  };
}

function previewIn(output: string): Preview | undefined {
  try {
    return readPreview(jsonOf(output));
  } catch {
    return undefined;
  }
}

/** The errors and warnings at the end of Pulumi's output, without the list of resources before them. */
function diagnosticsIn(output: string): string {
  return (output.split(/^Diagnostics:\n/m)[1] ?? "").replace(/^Resources:\n.*/ms, "").trimEnd();
}

function withoutPrefix(message: string): string {
  return message.replace(/^error: /, "").trim();
}

function factsIn(state: readonly StateResource[], route: Route): StackFacts {
  const { controllers, outputs, backupBucket, serviceAccounts } = clusterIn(state);
  return {
    cluster: state.find(({ type }) => type === "etcd-on-gce:index:EtcdCluster")?.name,
    controllers: controllersIn(state, route),
    pulumiConnectsInside: pulumiConnectsInside(controllers),
    backupBucket,
    releaseUrl: String(at(outputs, "settings", "etcdDownloadBaseUrl") ?? ""),
    accounts: serviceAccounts,
    limits: Limits.safeParse(outputs.settings).data,
    hasFinishedUp: Object.keys(outputs).length > 0,
    diskOwners: Object.keys(record(outputs.dataDisks)),
    ...stateRecordsIn(state),
  };
}
