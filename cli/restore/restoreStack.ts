import execa from "execa";
import { at, jsonOf } from "../../core/json";
import { parseCommandName, parsePhase, restoreName } from "../../core/node/phases";
import { clusterOutputs, type StateResource } from "../../core/stackExport";
import type { Target } from "../../core/toolCommand";
import { parseUrn } from "../../core/urn";
import { backupBucketIn, type Controller, controllersIn } from "../members/controller";
import { configValue, openStack, pulumi, pulumiFlags } from "../stack";
import { err } from "../terminal";

/** What a restore needs to know from the stack's state. */
export interface StackFacts {
  readonly controllers: readonly Controller[];
  readonly backupBucket: string;
  /** `etcdDownloadBaseUrl`. If it names a bucket, the controllers must always be able to read that bucket. */
  readonly releaseUrl: string;
  /** The service accounts of the VMs. */
  readonly accounts: readonly string[];
  /** `restoreFrom` as of the last `pulumi up` that succeeded. */
  readonly lastRestoreFrom: string;
  /** The backups that a member has been started on. */
  readonly startedOn: readonly string[];
  /** The names of the cluster's resources. */
  readonly resourceNames: readonly string[];
}

/** What a restore does with Pulumi. Tests use a fake. */
export interface RestoreStack {
  facts(): StackFacts;
  config(key: string): string;
  /** An empty value removes the key. */
  setConfig(key: string, value: string): void;
  /** Returns the names of the resources that `up` would change. @throws Error if the program refuses the run. */
  preview(): Promise<string[]>;
  /** Shows Pulumi's output as it comes, and also returns it. */
  up(): Promise<{ readonly hasSucceeded: boolean; readonly output: string }>;
}

/** The real stack. `isBusy` says whether a preview or an update is running. */
export function pulumiStack(
  target: Target & { readonly inside?: boolean | undefined },
): RestoreStack & { isBusy(): boolean } {
  let last: execa.ExecaChildProcess | undefined;
  const start = (...words: string[]) => {
    last = execa("pulumi", [...words, "--refresh", "--non-interactive", ...pulumiFlags(target)], {
      all: true,
      reject: false,
      stdin: "ignore",
      maxBuffer: 2 ** 30,
    });
    return last;
  };
  return {
    isBusy: () => last?.exitCode === null && last.signalCode === null,
    facts: () => factsIn(openStack(target), target.inside),
    config: (key) => configValue(target, key),
    setConfig: (key, value) =>
      void pulumi(target, value ? ["config", "set", key, value, "--plaintext"] : ["config", "rm", key]),
    async preview() {
      const { exitCode, stdout, stderr } = await start("preview", "--json");
      const listed = (name: string) => [at(jsonOf(stdout), name) ?? []].flat();
      if (exitCode === 0) return listed("steps").map((step) => parseUrn(String(at(step, "urn"))).name);
      const errors = listed("diagnostics").filter((each) => at(each, "severity") === "error");
      const messages = errors.map((each) =>
        String(at(each, "message"))
          .replace(/^error: /, "")
          .trim(),
      );
      throw new Error(messages.join("\n") || stderr.replace(/^error: /, ""));
    },
    async up() {
      const child = start("up", "--yes", "--skip-preview", "--suppress-outputs");
      child.all?.on("data", (chunk: Buffer) => err(chunk.toString()));
      const { exitCode, all = "" } = await child;
      return { hasSucceeded: exitCode === 0, output: all };
    },
  };
}

/** The names of the Commands that restore this backup. */
export function restoreCommandsIn(names: readonly string[], address: string): string[] {
  return names.filter(
    (name) => parseCommandName(name)?.phase === "restore" && name.endsWith(restoreName("", address)),
  );
}

function factsIn(state: readonly StateResource[], inside: boolean | undefined): StackFacts {
  const ofType = (wanted: string) => state.filter(({ type }) => type === wanted);
  const cluster = ofType("etcd-on-gce:index:EtcdCluster")[0]?.name ?? "";
  const accounts = [
    ...ofType("gcp:compute:Instance")
      .filter(({ name }) => /controller-\d+$/.test(name))
      .map((vm) => at(vm.outputs, "serviceAccount", "email")),
    ...state
      .filter(({ name }) => name === `${cluster}-service-account`)
      .map((account) => account.outputs.email),
  ];
  return {
    controllers: controllersIn(state, inside),
    backupBucket: backupBucketIn(state),
    releaseUrl: String(at(clusterOutputs(state), "settings", "etcdDownloadBaseUrl") ?? ""),
    accounts: [...new Set(accounts)].filter((email) => typeof email === "string"),
    lastRestoreFrom: String(at(clusterOutputs(state), "settings", "restoreFrom") ?? ""),
    startedOn: state
      .filter(({ name }) => parseCommandName(name)?.phase === "bootstrap")
      .flatMap(({ inputs }) => parsePhase("bootstrap", String(inputs.create))?.backup || []),
    resourceNames: state.map(({ name }) => name),
  };
}
