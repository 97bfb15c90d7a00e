import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import language, {
  type ProgramInfo,
  type RunPluginRequest,
  type RunRequest,
} from "@pulumi/pulumi/proto/language_pb.js";
import { runtimeOptions } from "./runtimeOptions.ts";

/** With this exit code, a program says that it has reported its error, so the engine adds no message. */
const ERROR_ALREADY_REPORTED = 32;
/** How long Pulumi's host lets a program live after interrupting it. */
const GRACE_MS = 5_000;

/** Runs a Pulumi program. It gets the address of the engine's own monitor, so that none of its calls can be dropped. */
export async function runProgram(
  request: RunRequest,
  engineAddress: string,
  cancelled: AbortSignal,
): Promise<language.RunResponse> {
  if (request.getAttachDebugger()) throw new Error("the lab does not implement --attach-debugger");
  const info = request.getInfo() as ProgramInfo;
  const flags = Object.entries({
    monitor: request.getMonitorAddress(),
    engine: engineAddress,
    organization: request.getOrganization(),
    project: request.getProject(),
    "root-directory": info.getRootDirectory(),
    stack: request.getStack(),
    pwd: info.getProgramDirectory(),
    parallel: String(request.getParallel()),
  }).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  if (request.getDryrun()) flags.unshift("--dry-run");
  // Pulumi's host passes keys in the old form, `gcp:config:project`, but lists the secret ones in today's.
  const config = request
    .getConfigMap()
    .toArray()
    .map(([key, value]) => [key.replace(":", ":config:"), value]);
  const exitCode = await runSdk("run", info, cancelled, {
    args: [...flags, info.getEntryPoint(), ...request.getArgsList()],
    env: {
      ...process.env,
      PULUMI_CONFIG: JSON.stringify(Object.fromEntries(config)),
      PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(request.getConfigsecretkeysList()),
    },
    stdout: (chunk) => process.stdout.write(chunk),
    stderr: (chunk) => process.stderr.write(chunk),
  });
  // A program that was cancelled has failed, even if it exits with code 0.
  if (exitCode === 0) cancelled.throwIfAborted();
  if (exitCode === ERROR_ALREADY_REPORTED) return new language.RunResponse().setBail(true);
  return new language.RunResponse().setError(exitCode === 0 ? "" : failure(exitCode));
}

/** Runs a policy pack, and sends its output to the engine, which reads the pack's port from it. */
export async function runPolicyPack(
  request: RunPluginRequest,
  send: (output: language.RunPluginResponse) => void,
  cancelled: AbortSignal,
): Promise<void> {
  if (request.getKind() !== "analyzer")
    throw new Error(`the lab does not implement running a ${request.getKind()} plugin from its source`);
  const info = request.getInfo() as ProgramInfo;
  if (info.getOptions()?.toJavaScript().nodeargs)
    throw new Error("the lab does not implement nodeargs for a policy pack");
  const exitCode = await runSdk("run-policy-pack", info, cancelled, {
    args: [...request.getArgsList(), info.getProgramDirectory()],
    env: Object.fromEntries(request.getEnvList().map((entry) => entry.split(/=(.*)/s))),
    stdout: (chunk) => send(new language.RunPluginResponse().setStdout(chunk)),
    stderr: (chunk) => send(new language.RunPluginResponse().setStderr(chunk)),
  });
  if (exitCode !== 0 && !cancelled.aborted) throw new Error(failure(exitCode));
}

interface SdkProcess {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly stdout: (chunk: Buffer) => void;
  readonly stderr: (chunk: Buffer) => void;
}

/** Runs an entry point of the program's own copy of the SDK, and returns its exit code, or -1 after a signal. */
async function runSdk(
  entryPoint: string,
  info: ProgramInfo,
  cancelled: AbortSignal,
  { args, env, stdout, stderr }: SdkProcess,
): Promise<number> {
  cancelled.throwIfAborted();
  const cwd = info.getProgramDirectory();
  const options = runtimeOptions(info.getOptions()?.toJavaScript() ?? {});
  const script = createRequire(join(cwd, "package.json")).resolve(`@pulumi/pulumi/cmd/${entryPoint}`);
  const child = spawn(process.execPath, [...options.nodeArgs, script, ...args], {
    cwd,
    env: { ...env, ...options.env },
    stdio: ["ignore", "pipe", "pipe"],
  });
  child.stdout.on("data", stdout);
  child.stderr.on("data", stderr);
  cancelled.addEventListener("abort", () => {
    child.kill("SIGINT");
    setTimeout(() => child.kill("SIGKILL"), GRACE_MS);
  });
  const [exitCode] = await once(child, "close");
  return exitCode ?? -1;
}

function failure(exitCode: number): string {
  return `Program exited with non-zero exit code: ${exitCode}`;
}
