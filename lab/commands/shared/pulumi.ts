import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { engineEnvironment, STATE_DIR } from "./engine.ts";
import { foreground } from "./foreground.ts";
import { engineArguments, type Invocation, parseInvocation, runsProgram } from "./invocation.ts";
import { hasStaleLock } from "./locks.ts";
import { inNetns } from "./netns.ts";
import { ROOT } from "./paths.ts";
import { addPluginsOf } from "./projectPlugins.ts";
import {
  refreshFromTracked,
  refreshTemporaryCopy,
  type StackConfig,
  setMirrorChecksum,
  stackConfig,
} from "./stackConfig.ts";
import { readToolchain } from "./toolchain.ts";

/**
 * Runs the engine on this terminal, inside the lab's network, and returns its exit code.
 *
 * @param onLine gets the engine's output in place of the terminal.
 */
export async function runPulumi(argv: readonly string[], onLine?: (line: string) => void): Promise<number> {
  const invocation = parseInvocation(argv);
  const config = await prepareStack(invocation);
  if (runsProgram(invocation) && invocation.projectDir === ROOT) setMirrorChecksum(config);
  if (runsProgram(invocation)) addPluginsOf(invocation.projectDir, readToolchain().pulumiHome);
  refreshTemporaryCopy(config, invocation);
  await clearStaleLock(invocation);
  const args = engineArguments(invocation, config.file);
  const env = { ...engineEnvironment(), PULUMI_STACK: invocation.stack };
  return foreground(inNetns(["pulumi", ...args]), env, onLine);
}

/** Runs a short engine command and returns what it prints. It needs no network. */
export async function capturePulumi(argv: readonly string[]): Promise<string> {
  const invocation = parseInvocation(argv);
  const config = await prepareStack(invocation);
  const { stdout } = await execa(
    "pulumi",
    [...engineArguments(invocation, config.file), "--non-interactive"],
    {
      env: { ...engineEnvironment(), PULUMI_STACK: invocation.stack },
      extendEnv: false,
    },
  );
  return stdout;
}

/** True if this stack exists in the lab. */
export function stackExists(projectName: string, stack: string): boolean {
  return existsSync(join(STATE_DIR, ".pulumi/stacks", projectName, `${stack}.json`));
}

/** Creates the stack if needed, and brings the lab's copy of its settings up to date. */
async function prepareStack({ projectName, projectDir, stack }: Invocation): Promise<StackConfig> {
  const config = stackConfig(projectName, stack);
  if (!stackExists(projectName, stack)) {
    // Use a separate directory, because the engine writes the stack's salt next to Pulumi.yaml.
    writeFileSync(join(config.directory, "Pulumi.yaml"), `name: ${projectName}\nruntime: nodejs\n`);
    await execa("pulumi", ["stack", "init", stack, "--non-interactive"], {
      cwd: config.directory,
      env: engineEnvironment(),
      extendEnv: false,
    });
  }
  if (refreshFromTracked(config, projectDir, stack)) {
    console.error(
      `lab: the settings file of stack ${stack} changed in the checkout, and replaced the lab's copy`,
    );
  }
  return config;
}

/**
 * An engine that was killed leaves the stack locked. Unlocking it is a convenience for people who use the lab by hand.
 * Tests and the command-line tool turn it off, because it would hide what the product does about such a lock.
 */
async function clearStaleLock({ projectName, projectDir, stack }: Invocation): Promise<void> {
  if (process.env.ETCD_LAB_KEEP_LOCKS || !hasStaleLock(projectName, stack)) return;
  console.error(`lab: unlocking stack ${stack}: the engine that locked it is no longer running`);
  await execa("pulumi", ["-C", projectDir, "cancel", "--yes", "--non-interactive", "--stack", stack], {
    env: engineEnvironment(),
    extendEnv: false,
  });
}
