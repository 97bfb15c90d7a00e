import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { LIST_FILE, renderStackList, type StackList } from "../../../cli/workflows/stackList.ts";
import { renderUpWorkflow, UP_WORKFLOW } from "../../../cli/workflows/upWorkflow.ts";
import { QUICK_NPX, ROOT } from "../repository.ts";
import { evaluate, type GitHub, installGh, LOGIN, type Step } from "./fakeGitHub.ts";

type Strings = Readonly<Record<string, string>>;
type Result = "success" | "failure" | "cancelled" | "skipped";

interface Job {
  readonly if?: string;
  readonly needs?: string | readonly string[];
  readonly "runs-on": string;
  readonly environment?: string;
  readonly strategy?: { readonly matrix: { readonly stack: string } };
  readonly env?: Strings;
  readonly outputs?: Strings;
  readonly steps: readonly Step[];
}

export interface Trigger {
  readonly stack: string;
  /** GitHub ignores the case of a variable's name, but here its end has to have the case of the stack's name. */
  readonly vars: Strings;
  /** What `pulumi preview --json` prints. */
  readonly preview?: string;
  /** What it prints with the flag `--exclude`. */
  readonly previewWithExclusions?: string;
  /** The engine's events of a preview, one on each line. */
  readonly events?: string;
  /** What `pulumi stack history --json --show-secrets` prints on all its pages. */
  readonly history?: readonly object[];
  /** What `pulumi config --json --show-secrets` prints. */
  readonly config?: object;
  /** Whether someone else changes the stack's state during each preview. */
  readonly isStateChanging?: boolean;
  readonly isScheduled?: boolean;
  readonly github?: GitHub;
  readonly ref?: string;
  /** The inputs of a run that a person has started. Without them, a push has started it. */
  readonly inputs?: Strings;
  /** The jobs that end before their first step, as after a rejection, and their results. `success` saves running a first job. */
  readonly neverStarted?: Readonly<Record<string, Result>>;
  /** Whether someone cancels the run while those jobs wait. */
  readonly isCancelled?: boolean;
  /** A part of the command that is to fail. */
  readonly failsAt?: string;
  /** Whether the tool and our scripts get a process each, instead of running in programServer.ts. */
  readonly startsNode?: boolean;
}

export interface Ran {
  readonly result: Result;
  readonly outputs: Strings;
  /** The stacks of the job's matrix. It has run only for the trigger's. */
  readonly matrix?: readonly string[];
  readonly runsOn?: string;
  readonly environment?: string;
  /** The service account and the backend with which the job has logged in. */
  readonly login?: { readonly account: string; readonly backend: string | undefined };
  readonly isDeployed?: boolean;
  readonly log?: string;
}

/** These need a registry, Google Cloud or a stack's outputs. */
const LEFT_OUT = /npm ci|gcloud|renewal-issue/;
/** These need a stack's state or a cluster, so their scripts get the programs in `stand-ins` instead of npx and Node.js. */
const NEEDS_STACK = /--key-only| verify --|pulumi up/;

/** YAML is slow to parse, and most tests have the same workflows. */
const parsed = new Map<string, ReturnType<typeof parse>>();

/** Keeps programServer.ts running during the tests, and returns a function that gives the directory of its programs. */
function serveProgramsDuringTests(): () => string {
  let directory = "";
  let stop = async () => {};
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "workflow-programs-"));
    const program = join(import.meta.dirname, "programServer.ts");
    const server = spawn(process.execPath, [program, directory], { stdio: ["pipe", "pipe", "inherit"] });
    const exited = once(server, "exit");
    stop = async () => {
      server.stdin.end();
      await exited;
    };
    await Promise.race([once(server.stdout, "data"), exited]);
    if (server.exitCode !== null) throw new Error(`${program} did not start`);
  });
  afterAll(async () => {
    await stop();
    rmSync(directory, { recursive: true });
  });
  return () => directory;
}

/** Runs a workflow's jobs for one stack as run 100 of the commit `ours`, with the real guard and scripts. */
export class Runner {
  private readonly installedIn: string | undefined;
  private readonly servedPrograms: (() => string) | undefined;
  private directory = "";

  /** Call this where `beforeEach` may be called. Each of these stacks is listed, and gets a project and an env file. */
  constructor(stacks: readonly string[], installedIn?: string) {
    this.installedIn = installedIn;
    this.servedPrograms = installedIn ? undefined : serveProgramsDuringTests();
    const repository = installedIn ?? ROOT;
    beforeEach(() => {
      this.directory = mkdtempSync(join(tmpdir(), "workflow-"));
      mkdirSync(this.path("checkout"));
      for (const name of readdirSync(repository).filter((one) => !/^(Pulumi\..+\.\w+|\.github)$/.test(one)))
        symlinkSync(join(repository, name), this.path(`checkout/${name}`));
      cpSync(join(repository, ".github"), this.path("checkout/.github"), {
        recursive: true,
        dereference: true,
      });
      this.list(stacks.map((stack) => ({ stack, deploy: true })));
      for (const stack of stacks) {
        this.commit(`Pulumi.${stack}.yaml`, `config:\n  gcp:project: ${stack}-project\n`);
        this.commit(
          `Pulumi.${stack}.env`,
          `export PROJECT=${stack}-project\nexport PULUMI_BACKEND_URL="gs://$PROJECT-pulumi"\n`,
        );
      }
    });
    afterEach(() => rmSync(this.directory, { recursive: true }));
  }

  /** Writes a file of the commit, or deletes it. */
  commit(name: string, text: string | undefined): void {
    if (text === undefined) rmSync(this.path(`checkout/${name}`));
    else writeFileSync(this.path(`checkout/${name}`), text);
  }

  /** Commits a list of stacks, and the up.yml that follows from it. */
  list(list: StackList): void {
    this.commit(LIST_FILE, renderStackList(list));
    this.commit(UP_WORKFLOW, renderUpWorkflow(list));
  }

  /** Runs up.yml's jobs in the order of their `needs`, and returns the stacks that were deployed. */
  deployAll(
    trigger: Omit<Trigger, "stack">,
    failingStack?: string,
  ): { deployed: string[]; isGreen: boolean } {
    const { jobs } = this.parse(UP_WORKFLOW);
    const succeeded: string[] = [];
    const deployed: string[] = [];
    for (const [id, job] of Object.entries<{ needs?: string; with?: Strings }>(jobs)) {
      if (job.needs && !succeeded.includes(job.needs)) continue;
      const stack = job.with?.stack ?? "";
      const failsAt = stack === failingStack ? "pulumi up" : "";
      const ran = this.run(stack ? "up-stack.yml" : "up.yml", { ...trigger, stack, failsAt }).jobs;
      if (Object.values(ran).every(({ result }) => result === "success")) succeeded.push(id);
      if (ran.up?.isDeployed) deployed.push(stack);
    }
    return { deployed, isGreen: succeeded.length === Object.keys(jobs).length };
  }

  /** Reads a file that the last run has left in RUNNER_TEMP. The jobs' summaries are in `summary`. */
  read(name: string): string {
    const path = this.path(`temp/${name}`);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  }

  /** The whole text of the calls of gh that changed something in the last run. */
  posted(): string {
    return this.read("github.json.changes");
  }

  /** Returns each job by its name, and the calls of gh that changed something. */
  run(workflow: string, trigger: Trigger): { jobs: Record<string, Ran>; changes: string[] } {
    const temp = this.path("temp");
    rmSync(temp, { recursive: true, force: true });
    mkdirSync(temp);
    const readChanges = installGh(temp, { tip: "ours", ...trigger.github });
    writeFileSync(join(temp, "recorded"), trigger.preview ?? "");
    writeFileSync(join(temp, "recorded-with-exclusions"), trigger.previewWithExclusions ?? "");
    writeFileSync(join(temp, "events"), trigger.events ?? "");
    writeFileSync(join(temp, "state"), "{}");
    writeFileSync(join(temp, "history"), JSON.stringify(trigger.history ?? []));
    writeFileSync(join(temp, "config"), JSON.stringify(trigger.config ?? {}));
    mkdirSync(join(temp, "stand-ins"));
    for (const name of ["pulumi", "stand-ins/npx"])
      symlinkSync(join(import.meta.dirname, "fakePulumi.sh"), join(temp, name));
    if (!this.installedIn) {
      writeFileSync(join(temp, "npx"), QUICK_NPX, { mode: 0o755 });
      symlinkSync(join(import.meta.dirname, "cachedJq.sh"), join(temp, "jq"));
    }
    // with-warnings.sh starts Node.js to read Pulumi's events. summary.test.ts tests that.
    writeFileSync(join(temp, "stand-ins/node"), "#!/bin/sh\ncat >/dev/null\n", { mode: 0o755 });

    const { on, jobs } = this.parse(`.github/workflows/${workflow}`);
    const pullRequest = { number: 7, head: { sha: "head", repo: { full_name: "us/etcd" } } };
    const event = {
      inputs: trigger.inputs ?? {},
      ...("pull_request" in on && { pull_request: pullRequest }),
    };
    const ran: Record<string, Ran> = {};
    for (const [name, job] of Object.entries<Job>(jobs)) {
      const needed = [job.needs ?? []].flat();
      // As on GitHub, a context is empty unless the job has a matrix, or the workflow has inputs.
      const context = {
        vars: trigger.vars,
        matrix: job.strategy ? { stack: trigger.stack } : {},
        inputs: on.workflow_call ? { stack: trigger.stack } : {},
        needs: Object.fromEntries(needed.map((one) => [one, ran[one]])),
        github: { token: "token", repository: "us/etcd", event, event_name: eventName(trigger) },
        runner: { environment: "github-hosted" },
      };
      const isCancelled =
        !!trigger.isCancelled && Object.keys(trigger.neverStarted ?? {}).some((one) => one in ran);
      const isGreen = needed.every((one) => ran[one]?.result === "success");
      const result = isDue(job.if, { ...context, cancelled: () => isCancelled }, isGreen)
        ? trigger.neverStarted?.[name]
        : "skipped";
      ran[name] = result
        ? {
            result,
            outputs:
              result === "success"
                ? { labels: "{}", suffixes: JSON.stringify({ [trigger.stack]: trigger.stack }) }
                : {},
          }
        : this.runJob(name, job, context, trigger);
    }
    return { jobs: ran, changes: readChanges() };
  }

  private runJob(name: string, job: Job, context: object, trigger: Trigger): Ran {
    const env: Record<string, string> = { GITHUB_JOB: name, ...filledIn(job.env, context) };
    const steps = Object.fromEntries(job.steps.map(({ id }) => [id, { outcome: "skipped", outputs: {} }]));
    const now = { ...context, env, steps };
    let [log, login] = ["", undefined as Ran["login"]];

    const succeeds = (step: Step, own: object): boolean => {
      if (step.uses === LOGIN) {
        const withInputs = { ...now, inputs: filledIn(step.with, own) };
        const inner: Step[] = this.parse(`${LOGIN}/action.yml`).runs.steps;
        return inner.every((one) => !isDue(one.if, withInputs, true) || succeeds(one, withInputs));
      }
      if (step.uses?.startsWith("google-github-actions/auth@"))
        login = { account: filledIn(step.with, own).service_account ?? "", backend: env.PULUMI_BACKEND_URL };
      if (!step.run) return true;
      // A stand-in fails by itself, so that the script around it decides whether the step fails.
      if (trigger.failsAt && step.run.includes(trigger.failsAt) && !NEEDS_STACK.test(step.run)) return false;
      if (LEFT_OUT.test(step.run)) return true;
      const { status, stdout, stderr } = this.runScript(
        step.run,
        { ...env, ...filledIn(step.env, own) },
        trigger,
      );
      log += stdout + stderr;
      Object.assign(env, this.takePairs("env"));
      return status === 0;
    };

    let isGreen = true;
    for (const step of job.steps) {
      if (!isDue(step.if, now, isGreen)) continue;
      const outcome = succeeds(step, now) ? "success" : "failure";
      steps[String(step.id)] = { outcome, outputs: this.takePairs("output") };
      isGreen &&= outcome === "success" || !!step["continue-on-error"];
    }
    const { runsOn, environment } = filledIn(
      { runsOn: job["runs-on"], environment: job.environment ?? "" },
      context,
    );
    const result = isGreen ? "success" : "failure";
    return {
      result,
      outputs: filledIn(job.outputs, now),
      matrix: job.strategy && evaluate(job.strategy.matrix.stack, context),
      runsOn,
      environment,
      login,
      isDeployed: this.read("deployed") !== "",
      log,
    } as Ran;
  }

  private runScript(script: string, env: Strings, trigger: Trigger) {
    const { stack, ref = "refs/heads/main", failsAt = "" } = trigger;
    const temp = this.path("temp");
    const standIns = NEEDS_STACK.test(script) ? `${temp}/stand-ins:` : "";
    const served = this.servedPrograms && !trigger.startsNode ? `${this.servedPrograms()}:` : "";
    return spawnSync("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", script], {
      cwd: this.path("checkout"),
      encoding: "utf8",
      env: {
        PATH: `${standIns}${served}${temp}:${process.env.PATH}`,
        HOME: temp,
        NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
        npm_config_update_notifier: "false",
        JQ_RESULTS: this.servedPrograms?.(),
        JQ_PATH: process.env.PATH,
        FAKE_GITHUB: join(temp, "github.json"),
        FAKE_STACK: stack,
        FAKE_FAILS_AT: failsAt,
        FAKE_STATE_CHANGE: trigger.isStateChanging ? "changed" : "",
        RUNNER_TEMP: temp,
        GITHUB_ENV: join(temp, "env"),
        GITHUB_OUTPUT: join(temp, "output"),
        GITHUB_STEP_SUMMARY: join(temp, "summary"),
        GITHUB_ACTOR: "alice",
        GITHUB_EVENT_NAME: eventName(trigger),
        GITHUB_SERVER_URL: "https://github.com",
        GITHUB_REPOSITORY: "us/etcd",
        GITHUB_REF: ref,
        GITHUB_REF_NAME: ref.replace("refs/heads/", ""),
        GITHUB_SHA: "ours",
        GITHUB_RUN_ID: "100",
        ...env,
      },
    });
  }

  /** Reads and empties a file of `NAME=VALUE` lines. */
  private takePairs(name: string): Strings {
    const pairs = [...this.read(name).matchAll(/^(\w[\w-]*)=(.*)$/gm)].map(([, key, value]) => [key, value]);
    writeFileSync(this.path(`temp/${name}`), "");
    return Object.fromEntries(pairs);
  }

  private parse(name: string) {
    const text = readFileSync(this.path(`checkout/${name}`), "utf8");
    if (!parsed.has(text)) parsed.set(text, parse(text));
    return parsed.get(text);
  }

  private path(name: string): string {
    return join(this.directory, name);
  }
}

function eventName({ inputs, isScheduled }: Trigger): string {
  if (isScheduled) return "schedule";
  return inputs ? "workflow_dispatch" : "push";
}

/** A condition without a status function also requires that nothing before it has failed. */
function isDue(condition = "true", context: object, isGreen: boolean): boolean {
  const hasStatusFunction = /\b(always|cancelled|failure)\(\)/.test(condition);
  const functions = { always: () => true, failure: () => !isGreen };
  return (hasStatusFunction || isGreen) && !!evaluate(condition, { ...functions, ...context });
}

function filledIn(values: Strings | undefined, context: object): Strings {
  const fill = (value: string) =>
    String(value).replace(/\$\{\{.*?\}\}/gs, (expression) => String(evaluate(expression, context) ?? ""));
  return Object.fromEntries(Object.entries(values ?? {}).map(([name, value]) => [name, fill(value)]));
}
