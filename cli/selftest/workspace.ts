import { randomBytes } from "node:crypto";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { extname, join, resolve } from "node:path";
import { stringify } from "yaml";
import { type Finished, type RunOptions, runProgram } from "../../client/runProgram.ts";
import { jsonOf, record } from "../../core/json.ts";
import { runGcloud } from "../gcloud.ts";
import { packageRoot } from "../ownPackage.ts";
import { runPulumi } from "../pulumi.ts";
import { type Limits, runChild } from "./runChild.ts";
import { type Footprint, PULUMI_PROJECT, type Scenario } from "./scenario.ts";

const FOOTPRINT = "selftest.json";

/**
 * The folder of one run: its log and report, and in `stack/` a Pulumi project with local state.
 *
 * It is not in the system's temporary folder, because the state must survive a reboot if the clean-up fails.
 */
export class Workspace {
  readonly dir: string;
  readonly footprint: Footprint;
  readonly logFile: string;
  readonly reportFile: string;
  private readonly stackDir: string;

  private constructor(dir: string, footprint: Footprint) {
    this.dir = dir;
    this.footprint = footprint;
    this.logFile = join(dir, "selftest.log");
    this.reportFile = join(dir, "report.md");
    this.stackDir = join(dir, "stack");
  }

  static create(parent: string, scenario: Scenario): Workspace {
    const { project, prefix, bucket, networkProject, loginAccount } = scenario;
    const dir = resolve(parent, `etcd-selftest-${prefix}`);
    const workspace = new Workspace(dir, { project, prefix, bucket, networkProject, loginAccount });
    mkdirSync(dir, { mode: 0o700 });
    writeFileSync(join(dir, ".gitignore"), "*\n");
    workspace.writeProject(scenario);
    return workspace;
  }

  /** Opens the folder of an earlier run. @throws Error if it is not one, or has been cleaned up. */
  static open(path: string): Workspace {
    const file = join(path, "stack", FOOTPRINT);
    const footprint = record(existsSync(file) && jsonOf(readFileSync(file, "utf8")));
    if (!/^st-[0-9a-f]{10}$/.test(String(footprint.prefix)))
      throw new Error(
        `--clean-up: ${path} is not the folder of a selftest that still has something to clean up`,
      );
    return new Workspace(resolve(path), footprint as unknown as Footprint);
  }

  /** Whether `pulumi stack init` has run. Before that, nothing can have been created. */
  get hasStack(): boolean {
    return existsSync(
      join(this.stackDir, "state/.pulumi/stacks", PULUMI_PROJECT, `${this.footprint.prefix}.json`),
    );
  }

  /** Runs Pulumi on the throwaway stack and returns its stdout. */
  pulumi(words: readonly string[], limits: Limits = {}): Promise<string> {
    const start = (options: RunOptions) =>
      runPulumi({ stack: this.footprint.prefix }, [...words, "--color=never"], options);
    return this.run(`pulumi ${words[0]}`, ["pulumi", ...words], start, limits);
  }

  /** Runs another command of this tool on the throwaway stack, as a user would, and returns its stdout. */
  tool(words: readonly string[], limits: Limits = {}): Promise<string> {
    const argv = [
      process.execPath,
      join(packageRoot(), "cli/bin.js"),
      ...words,
      "--stack",
      this.footprint.prefix,
    ];
    return this.run(`etcd-on-gce ${words[0]}`, argv, (options) => runProgram(argv, options), limits);
  }

  gcloud(words: readonly string[], limits: Limits = {}): Promise<string> {
    const args = [...words, `--project=${this.footprint.project}`];
    return this.run(
      `gcloud ${words.slice(0, 3).join(" ")}`,
      ["gcloud", ...args],
      (options) => runGcloud(args, options),
      limits,
    );
  }

  /** The state with its secrets, which must not reach the log. */
  exportState(limits: Limits = {}): Promise<string> {
    return this.pulumi(["stack", "export", "--show-secrets"], { ...limits, hasSecretOutput: true });
  }

  log(text: string): void {
    appendFileSync(this.logFile, text);
  }

  /** Deletes the state and its passphrase, and keeps the log and the report. */
  removeState(): void {
    rmSync(this.stackDir, { recursive: true, force: true });
  }

  private run(
    name: string,
    shown: readonly string[],
    start: (options: RunOptions) => Promise<Finished>,
    limits: Limits,
  ): Promise<string> {
    this.log(`\n${new Date().toISOString()} $ ${shown.join(" ")}\n`);
    const log = (text: string) => this.log(text);
    return runChild(name, start, { ...limits, cwd: this.stackDir, env: this.environment(), log });
  }

  /** The user's own backend, stack and passphrase must not apply. Pulumi also fails on a dead SSH agent, and needs none. */
  private environment(): NodeJS.ProcessEnv {
    const unwanted = /^(PULUMI_(STACK|CONFIG.*|(DIY_BACKEND|SELF_MANAGED_STATE)_.*)|SSH_AUTH_SOCK)$/;
    return {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !unwanted.test(name))),
      // Relative to `stack/`. An engine that is killed can leave an empty metadata file, which makes the state unreadable.
      PULUMI_BACKEND_URL: "file://./state?metadata=skip",
      PULUMI_CONFIG_PASSPHRASE_FILE: join(this.stackDir, "passphrase"),
    };
  }

  private writeProject({ raw, provider, prefix }: Scenario): void {
    const write = (name: string, text: string) =>
      writeFileSync(join(this.stackDir, name), text, { mode: 0o600 });
    const inNamespace = (namespace: string, values: object) =>
      Object.entries(values).map(([name, value]) => [`${namespace}:${name}`, value]);
    const config = Object.fromEntries([...inNamespace("gcp", provider), ...inNamespace(PULUMI_PROJECT, raw)]);
    const runtime = { name: "nodejs", options: { typescript: false } };
    mkdirSync(join(this.stackDir, "state"), { recursive: true });
    write(FOOTPRINT, JSON.stringify(this.footprint));
    write("passphrase", randomBytes(24).toString("base64url"));
    write("Pulumi.yaml", stringify({ name: PULUMI_PROJECT, runtime }));
    write(`Pulumi.${prefix}.yaml`, stringify({ config }));
    write("package.json", JSON.stringify({ private: true, main: "index.js" }));
    write("index.js", programSource());
    // Pulumi looks for its SDK, and for the plugins that the program needs, in the project's own node_modules.
    const sdk = createRequire(import.meta.url).resolve("@pulumi/pulumi/package.json");
    symlinkSync(resolve(sdk, "../../.."), join(this.stackDir, "node_modules"));
  }
}

function programSource(): string {
  const program = join(import.meta.dirname, `program${extname(import.meta.filename)}`);
  return `module.exports = require(${JSON.stringify(program)}).program;\n`;
}
