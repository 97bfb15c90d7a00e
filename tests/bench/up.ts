import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { engineEnvironment } from "../../lab/commands/shared/engine.ts";
import { engineArguments, parseInvocation } from "../../lab/commands/shared/invocation.ts";
import { inNetns } from "../../lab/commands/shared/netns.ts";
import { ROOT } from "../../lab/commands/shared/paths.ts";
import { stackConfig } from "../../lab/commands/shared/stackConfig.ts";
import { generateInto } from "../generated.ts";
import { installInto } from "../installed.ts";
import { lab, seconds, UP } from "./lab.ts";

/** How many times each program's `up` is timed. The programs take turns. */
const ROUNDS = 3;
/** A program that declares only the providers, so that Pulumi starts the same plugins. */
const PLUGINS = join(ROOT, "tests/bench/programs/plugins");

/** A `pulumi up` that changes nothing, here and in a generated repository, against an empty program with the same plugins. */
export async function benchUp(): Promise<string> {
  const programs = [ROOT, generatedRepository(), PLUGINS];
  for (const program of programs) await lab("pulumi", "-C", program, ...UP);
  const times = programs.map((): Took[] => []);
  for (let round = 0; round < ROUNDS; round++)
    for (const [index, program] of programs.entries()) times[index]?.push(await timeNoOp(program));
  const [ours, generated, empty] = times.map((took) => ({
    wall: median(took.map(({ wallMs }) => wallMs)),
    cpu: median(took.map(({ cpuMs }) => cpuMs)),
  })) as [Median, Median, Median];
  const figures = ({ wall, cpu }: Median) => `${seconds(wall)}, CPU ${seconds(cpu)}`;
  const ratios = ({ wall, cpu }: Median) =>
    `ratio ${(wall / empty.wall).toFixed(2)}, by CPU time ${(cpu / empty.cpu).toFixed(2)}`;
  return [
    `an up without a change, in this repository: ${figures(ours)}; ${ratios(ours)}`,
    `the same in a generated repository:         ${figures(generated)}; ${ratios(generated)}`,
    `an empty program with the plugins:          ${figures(empty)}`,
  ].join("\n");
}

/** Its project has the same name as ours, so it runs on the same stack. */
function generatedRepository(): string {
  const dir = mkdtempSync(join(tmpdir(), "etcd-generated-"));
  process.on("exit", () => rmSync(dir, { recursive: true }));
  generateInto(dir);
  installInto(dir);
  copyFileSync(join(ROOT, "Pulumi.lab.yaml"), join(dir, "Pulumi.lab.yaml"));
  return dir;
}

type Median = Record<"wall" | "cpu", number>;

interface Took {
  readonly wallMs: number;
  /** CPU time of the engine, the program and the plugins. A busy machine barely affects it. */
  readonly cpuMs: number;
}

/** Times the engine alone, without the lab's command line around it. @throws Error when something changed. */
async function timeNoOp(program: string): Promise<Took> {
  const invocation = parseInvocation(["-C", program, ...UP]);
  const { stack, projectName } = invocation;
  const engine = ["pulumi", ...engineArguments(invocation, stackConfig(projectName, stack).file)];
  const timed = ["-c", `TIMEFORMAT='cpu %3U %3S'; time "$@"`, "bash", ...inNetns(engine)];
  const env = { ...engineEnvironment(), PULUMI_STACK: stack };
  const began = performance.now();
  const { all = "" } = await execa("bash", timed, { cwd: ROOT, env, extendEnv: false, all: true });
  const wallMs = performance.now() - began;
  if (!/Resources:\n +\d+ unchanged(\n|$)/.test(all))
    throw new Error(`a second up changed something:\n${all}`);
  const [, user, system] = /^cpu ([\d.]+) ([\d.]+)$/m.exec(all) ?? [];
  return { wallMs, cpuMs: (Number(user) + Number(system)) * 1000 };
}

function median(numbers: readonly number[]): number {
  return [...numbers].sort((a, b) => a - b)[numbers.length >> 1] ?? Number.NaN;
}
