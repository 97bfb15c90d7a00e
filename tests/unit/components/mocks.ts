import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import * as state from "@pulumi/pulumi/runtime/state.js";
import { readAnswer, SshController } from "../../../client/controller.ts";
import type { Request } from "../../../client/requests.ts";
import { parsePhase } from "../../../core/controller/phases.ts";
import { turnOffStackTraces } from "./stackTraces.ts";

/** One resource as the program registered it. */
export interface Registered {
  readonly type: string;
  readonly name: string;
  readonly inputs: Record<string, unknown>;
}

/** What the engine was told about a resource besides its inputs. */
export interface RegisteredOptions {
  readonly parent: string;
  readonly dependencies: readonly string[];
  /** Undefined leaves the decision to the provider. */
  readonly deleteBeforeReplace: boolean | undefined;
  readonly protect: boolean;
  readonly ignoreChanges: readonly string[];
  readonly replaceOnChanges: readonly string[];
  readonly replaceWith: readonly string[];
  readonly replacementTrigger: unknown;
}

/** Everything a program registered. */
export interface Graph {
  readonly resources: Registered[];
  readonly options: Map<string, RegisteredOptions>;
  /** The versions requested of each plugin. A second version would mean a second provider and process. */
  readonly versions: ReadonlyMap<string, ReadonlySet<string>>;
  readonly warnings: readonly string[];
  /** What the program asked controllers over SSH, in order. */
  readonly questions: readonly string[];
  /** The message with which the program ended the run, if it did. See {@link Scenario.mayFail}. */
  readonly error: string | undefined;
  /** What every membership phase prints. */
  readonly memberList: string;
  /** What a component registered as its outputs. */
  outputsOf(name: string): Record<string, unknown>;
  /** What the program returned: its exports. */
  readonly exported: unknown;
  byType(suffix: string): Registered[];
  one(name: string): Registered;
  optionsOf(name: string): RegisteredOptions;
}

/** What every Command prints. */
export const MEMBER_LIST =
  "3a57933972cb5131, started, controller-2, https://10.240.0.12:2380, https://10.240.0.12:2379, false\n";

export const DISK_CREATED_AT = "2020-01-01T00:00:00.000-08:00";

const FOUNDERS = ["controller-0", "controller-1", "controller-2"];

/** The outputs that a provider would compute. They are derived from the resource's name, so that a mix-up shows. */
function computed(type: string, name: string, inputs: Record<string, unknown>): Record<string, unknown> {
  const base = { ...inputs, selfLink: `https://www.googleapis.com/compute/v1/${name}` };
  if (type.endsWith(":PrivateKey")) {
    return {
      ...base,
      privateKeyPem: `KEY(${name})`,
      privateKeyOpenssh: `SSHKEY(${name})`,
      publicKeyOpenssh: `ssh-ed25519 PUBLIC(${name})\n`,
    };
  }
  if (type.endsWith("Cert")) return { ...base, certPem: `CERT(${name})\n`, validityEndTime: `END(${name})` };
  if (type.endsWith(":CertRequest")) return { ...base, certRequestPem: `CSR(${name})` };
  if (type.endsWith(":Account"))
    return { ...base, name: `accounts/${name}`, email: `${name}@p.iam.gserviceaccount.com` };
  if (type.endsWith(":Address")) return { ...base, address: inputs.address ?? `address-of-${name}` };
  if (type.endsWith(":Instance")) return { ...base, instanceId: `id-of-${name}` };
  if (type.endsWith(":Disk")) return { ...base, creationTimestamp: DISK_CREATED_AT };
  if (type.endsWith(":Subnetwork")) return { network: "projects/host/global/networks/shared", ...base };
  if (type.endsWith(":Network")) return { project: "host", ...base };
  // An empty list of founders asks whether the state has the record already. Here it always has.
  const isProbe = name.endsWith("-founders") && (inputs.input as string[]).length === 0;
  if (type.endsWith(":Stash")) return { ...base, output: isProbe ? FOUNDERS : inputs.input };
  if (type.endsWith(":Command")) return { ...base, stdout: MEMBER_LIST, stderr: "" };
  return base;
}

/** Answers lookups in place of Google Cloud, and throws errors as the provider does. */
export type Cloud = (token: string, asked: Record<string, string>) => Record<string, unknown>;

/** A cloud that has every image and machine type, but no cluster. */
export const CLOUD: Cloud = (token, asked) => {
  if (/:get(Instance|Disk|Network)$/.test(token)) throw new Error(`projects/p/any/${asked.name} not found`);
  if (token.endsWith(":getMachineTypes")) return { ...asked, machineTypes: [{ name: "any" }] };
  if (token.endsWith(":getZones")) return { names: [..."abcf"].map((letter) => `${asked.region}-${letter}`) };
  return { ...asked, selfLink: "any" };
};

/**
 * What Pulumi does with a resource:
 *
 * - `pending`: a preview would create or replace it, so its ID and computed outputs are unknown.
 * - `left-out`: `--target` keeps an older version of Pulumi from creating it, so its computed outputs are undefined.
 * - `failed`: it fails under `--continue-on-error`, so they are unknown. Newer versions do the same for `--target`.
 * - An object: it succeeds, with these outputs besides the usual ones.
 */
export type Step = "pending" | "left-out" | "failed" | Record<string, unknown>;

/** How a run differs from an `up` in which every step succeeds and every member is healthy. */
export interface Scenario {
  readonly isPreview?: boolean;
  /** Unless this is set, a run that the program ends with `endRun` fails the test. */
  readonly mayFail?: boolean;
  /** Called for each resource that is not a component. */
  step?(resource: Registered): Step | undefined;
  /** A controller's answer over SSH. Undefined gives a healthy cluster's. Throw to have SSH fail. */
  answer?(controller: string, request: Request, input: Record<string, unknown>): object | undefined;
  /** Called when the program ends the run with `endRun`, at which point a real process would exit. */
  onExit?(): void;
}

/** The SDK reads a failed call's message from the field that gRPC uses. */
function asRpc<T>(call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw Object.assign(error as Error, { details: (error as Error).message });
  }
}

/**
 * Runs `program` against Pulumi's mocks and returns what it registered.
 * Secrets arrive as the mocks see them: wrapped, so {@link reveal} shows the plain value.
 *
 * @param otherStack the outputs of every stack that the program refers to.
 */
export async function graphOf(
  program: () => unknown,
  otherStack: Readonly<Record<string, unknown>> = {},
  cloud: Cloud = CLOUD,
  scenario: Scenario = {},
): Promise<Graph> {
  const resources: Registered[] = [];
  const options = new Map<string, RegisteredOptions>();
  const failed = new Set<string>();
  await pulumi.runtime.setMocks(
    {
      newResource: ({ type, name, inputs, custom }) => {
        resources.push({ type, name, inputs });
        const step = (custom && scenario.step?.({ type, name, inputs })) || {};
        if (step === "failed") failed.add(`${type}::${name}`);
        if (typeof step === "string") return { id: "", state: step === "pending" ? inputs : {} };
        const outputs = type === "pulumi:pulumi:StackReference" ? { outputs: otherStack } : {};
        return { id: `${name}-id`, state: { ...computed(type, name, inputs), ...outputs, ...step } };
      },
      call: ({ token, inputs }) => asRpc(() => cloud(token, inputs)),
    },
    "etcd-on-gce",
    "test",
    scenario.isPreview ?? false,
    "organization",
  );
  const outputs = new Map<string, Record<string, unknown>>();
  const versions = new Map<string, Set<string>>();
  spyOnRegistrations(options, outputs, versions);
  reportFailures(failed);
  const questions = answerQuestions(scenario, resources);
  const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue();
  jest.spyOn(pulumi.log, "info").mockResolvedValue();
  const restoreStackTraces = turnOffStackTraces();
  const { exported, error } = await runToEnd(program, scenario).finally(restoreStackTraces);
  if (error !== undefined && !scenario.mayFail) throw new Error(`the program ended the run: ${error}`);
  const warnings = warn.mock.calls.map(([message]) => message);
  warn.mockRestore();
  const one = (name: string) => {
    // A component and its main child share a name, and tests mean the child.
    const found = resources.filter((r) => r.name === name && !r.type.startsWith("etcd-on-gce:"));
    if (found.length !== 1) throw new Error(`${found.length} resources are named ${name}`);
    return found[0] as Registered;
  };
  return {
    resources,
    options,
    versions,
    warnings,
    questions,
    exported,
    error,
    memberList: MEMBER_LIST,
    outputsOf: (name) => outputs.get(name) ?? {},
    byType: (suffix) => resources.filter((r) => r.type.endsWith(suffix)),
    one,
    optionsOf: (name) => {
      const found = options.get(name);
      if (!found) throw new Error(`no options recorded for ${name}`);
      return found;
    },
  };
}

/** Like {@link graphOf}, for a whole stack, whose exports are what `program` returns. */
export function stackGraphOf(...[program, ...rest]: Parameters<typeof graphOf>): Promise<Graph> {
  const asStack = () => pulumi.runtime.runInPulumiStack(async () => program());
  // The next program must not find this stack. The function is missing from the SDK's type declarations.
  const { setStackResource } = state as unknown as { setStackResource(stack: undefined): void };
  return graphOf(asStack, ...rest).finally(() => setStackResource(undefined));
}

/** Far more turns of the event loop than the SDK needs to register a whole cluster, once nothing holds it back. */
const TURNS_TO_SETTLE = 500;

/** Runs the program until it has finished, or has ended the run with `endRun`. */
async function runToEnd(
  program: () => unknown,
  scenario: Scenario,
): Promise<{ exported?: unknown; error?: string }> {
  const { exitCode } = process;
  // The lock's renewal would fire in a slow test, and after a failed run it would go on into the next tests.
  const intervals = jest
    .spyOn(globalThis, "setInterval")
    .mockImplementation(() => setTimeout(() => undefined));
  const logError = jest.spyOn(pulumi.log, "error");
  // `endRun` exits the process once its message is logged, so the logging never finishes here.
  const ended = new Promise<{ error: string }>((resolve) => {
    logError.mockImplementation((error) => {
      scenario.onExit?.();
      resolve({ error });
      return new Promise(() => {});
    });
  });
  const finished = (async () => {
    const exported = await program();
    await pulumi.runtime.disconnect();
    // The SDK is still resolving outputs, and Jest kills a worker that does not exit promptly.
    await setImmediate();
    return { exported };
  })();
  const result = await Promise.race([ended, finished]);
  // The process would not exit at once, so let the program do all that it still can. The graph then shows whether it
  // goes on after its error, and nothing of it spills into the next run.
  if ("error" in result) for (let turn = 0; turn < TURNS_TO_SETTLE; turn++) await setImmediate();
  process.exitCode = exitCode;
  intervals.mockRestore();
  return result;
}

/** Answers for the controllers, so that no test opens an SSH connection. */
function answerQuestions(scenario: Scenario, resources: readonly Registered[]): string[] {
  const asked: string[] = [];
  const yes = { answer: "yes", reasons: [], warning: "" };
  const serving = { state: "serving", hasData: true, hasServed: true };
  const answers: Record<string, object> = {
    "member-state": serving,
    "may-stop": { ...yes, hasLock: true },
    "may-restore": yes,
    unlock: { isReleased: true },
  };
  // A controller has the backup's data once its restore Command has run.
  const restoreStateOf = (controller: string) => {
    const phases = resources.map(({ inputs }) => parsePhase("restore", String(inputs.create)));
    const unstarted = phases.find((phase) => phase?.revision && phase.name === controller)?.backup ?? "";
    return { ...DISABLED_FOR_RESTORE, unstarted };
  };
  jest.spyOn(SshController.prototype, "ask").mockImplementation(async function (
    this: SshController,
    request,
    ...[input]
  ) {
    asked.push(input && "target" in input ? `${request} ${input.target}` : request);
    const usual = request === "restore-state" ? restoreStateOf(this.name) : answers[request];
    return readAnswer(request, JSON.stringify(scenario.answer?.(this.name, request, input ?? {}) ?? usual));
  });
  return asked;
}

/** What a controller with data answers to `restore-state` once its operator has disabled etcd. */
export const DISABLED_FOR_RESTORE = {
  inProgress: null,
  unstarted: "",
  history: [],
  fingerprint: "",
  isEtcdDisabled: true,
  hasData: true,
  hasEtcdUnit: true,
};

/** The engine's `Result.FAIL`. */
const RESULT_FAIL = 1;

/** The mocks cannot fail a resource without failing the program, so this marks the monitor's response instead. */
function reportFailures(failed: ReadonlySet<string>): void {
  type Respond = (error: unknown, response?: { setResult(result: number): void }) => void;
  const monitor = pulumi.runtime.getMonitor() as unknown as {
    registerResource(request: RegistrationRequest, callback: Respond): void;
  };
  const original = monitor.registerResource.bind(monitor);
  monitor.registerResource = (request, callback) =>
    original(request, (error, response) => {
      if (failed.has(`${request.getType()}::${request.getName()}`)) response?.setResult(RESULT_FAIL);
      callback(error, response);
    });
}

/** The mocks are not told about options: read them from the registration itself. */
function spyOnRegistrations(
  options: Map<string, RegisteredOptions>,
  outputs: Map<string, Record<string, unknown>>,
  versions: Map<string, Set<string>>,
): void {
  const monitor = pulumi.runtime.getMonitor() as unknown as {
    registerResource(request: RegistrationRequest, callback: unknown): void;
    invoke(request: InvokeRequest, callback: unknown): void;
    registerResourceOutputs(request: OutputsRequest, callback: unknown): void;
  };
  // This is not a documented interface. It is written against @pulumi/pulumi 3.248.0.
  if (typeof monitor.registerResource !== "function")
    throw new Error("the mocks' monitor has no registerResource");
  const note = (token: string, version: string) => {
    const [plugin = ""] = token.split(":");
    versions.set(plugin, (versions.get(plugin) ?? new Set()).add(version));
  };
  const originalInvoke = monitor.invoke.bind(monitor);
  monitor.invoke = (request, callback) => {
    note(request.getTok(), request.getVersion());
    originalInvoke(request, callback);
  };
  const original = monitor.registerResource.bind(monitor);
  monitor.registerResource = (request, callback) => {
    note(request.getType(), request.getVersion());
    options.set(request.getName(), {
      parent: nameOf(request.getParent()),
      dependencies: request.getDependenciesList().map(nameOf),
      deleteBeforeReplace: request.getDeletebeforereplacedefined()
        ? request.getDeletebeforereplace()
        : undefined,
      protect: request.getProtect(),
      ignoreChanges: request.getIgnorechangesList(),
      replaceOnChanges: request.getReplaceonchangesList(),
      replaceWith: request.getReplaceWithList().map(nameOf),
      replacementTrigger: request.getReplacementTrigger()?.toJavaScript(),
    });
    original(request, callback);
  };
  const originalOutputs = monitor.registerResourceOutputs.bind(monitor);
  monitor.registerResourceOutputs = (request, callback) => {
    outputs.set(nameOf(request.getUrn()), request.getOutputs().toJavaScript());
    originalOutputs(request, callback);
  };
}

interface OutputsRequest {
  getUrn(): string;
  getOutputs(): { toJavaScript(): Record<string, unknown> };
}

interface InvokeRequest {
  getTok(): string;
  getVersion(): string;
}

interface RegistrationRequest {
  getName(): string;
  getType(): string;
  getVersion(): string;
  getParent(): string;
  getDependenciesList(): string[];
  getDeletebeforereplace(): boolean;
  getDeletebeforereplacedefined(): boolean;
  getProtect(): boolean;
  getIgnorechangesList(): string[];
  getReplaceonchangesList(): string[];
  getReplaceWithList(): string[];
  getReplacementTrigger(): { toJavaScript(): unknown } | undefined;
}

function nameOf(urn: string): string {
  return urn.split("::").pop() ?? "";
}
