import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { execa, type Options } from "execa";
import { type Document, parseDocument } from "yaml";
import { recovered } from "../../../cli/commands/recover.ts";
import type { Conditions } from "../../../lab/api/conditions/conditions.ts";
import { killEngines } from "../../../lab/commands/shared/engine.ts";
import { processesWith, procList, signal } from "../../../lab/commands/shared/processes.ts";
import { machinesWithCgroups, processesOf } from "../../../lab/hosts/cgroups.ts";
import { netnsOf } from "../../../lab/hosts/names.ts";
import { inNetwork } from "../../../lab/hosts/namespaces.ts";
import type { Stop } from "../../../lab/watch/stops.ts";
import { type SecretWatcher, watchSecrets } from "./secretWatcher.ts";
import { type StopWatcher, watchStops } from "./stopWatcher.ts";
import { startProcess, stopReadingAfter, type TextProcess } from "./textProcess.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const LAB = join(ROOT, "lab/bin/lab");
/** The arguments for an `up` that skips the preview. */
export const UP = ["pulumi", "up", "--yes", "--skip-preview", "--non-interactive"] as const;
const RUN_TIMEOUT_MS = 590_000;

/** The result of a lab command. */
export interface Ran {
  readonly status: number;
  /** stdout and stderr, interleaved. */
  readonly output: string;
  readonly stdout: string;
}

/** One resource of an exported state. */
export interface StateResource {
  readonly urn: string;
  readonly outputs: Record<string, unknown>;
}

/** A lab command that is still running. */
export interface Running {
  /** Resolves as soon as `find` matches the output, or with undefined if the command ends without a match. */
  shows<T>(find: (output: string) => T | undefined): Promise<T | undefined>;
  readonly ended: Promise<Ran>;
}

/** A test's own lab, in the system's temporary directory or wherever `lab/bin/test` expects it. */
export class Lab {
  private readonly runTimeoutMs: number;
  readonly dir: string;
  private readonly netns: string;
  private readonly settingsFile: string;
  private readonly watcher: StopWatcher;
  /** Fails any test that leaves a secret in the plain state. */
  readonly secrets: SecretWatcher;
  /** Variables for every later command. */
  readonly env: NodeJS.ProcessEnv = {};
  /** The output of every command, so that tests can search it for secrets. */
  readonly printed: string[] = [];

  /** @param runTimeoutMs the timeout for each command. */
  constructor(
    runTimeoutMs = RUN_TIMEOUT_MS,
    dir = mkdtempSync(join(process.env.ETCD_LAB_TESTS ?? tmpdir(), "etcd-lab-test-")),
  ) {
    this.runTimeoutMs = runTimeoutMs;
    this.dir = dir;
    this.netns = netnsOf(dir);
    this.watcher = watchStops(dir);
    this.secrets = watchSecrets(dir);
    this.settingsFile = join(dir, "config/etcd-on-gce/Pulumi.lab.yaml");
  }

  async boot(...flags: string[]): Promise<void> {
    await this.must("boot", ...flags);
  }

  /** Takes the lab down. @throws Error if anything is left on the machine, stops overlapped, or a secret leaked. */
  async down(): Promise<void> {
    // Read the record of stops and the state first, because they are deleted with the lab.
    const violation = this.watcher.endTest() ?? this.secrets.endTest();
    await this.must("down");
    rmSync(this.dir, { recursive: true, force: true });
    const left = [...(await this.leftovers()), ...this.processes().map((pid) => `process ${pid}`)];
    if (left.length > 0) throw new Error(`lab down left: ${left.join("; ")}`);
    if (violation) throw violation;
  }

  /**
   * Declares that the product may take a member down while another is down, until the current test ends.
   *
   * @param _reason tells the reader why this is by design.
   * @param which limits the declaration to some stops.
   */
  allowsOverlappingStops(_reason: string, which: (stop: Stop) => boolean = () => true): void {
    this.watcher.allow(which);
  }

  /** Every stop of etcd or a VM, and every deletion of a VM or data disk, since the current test began. */
  stops(): Stop[] {
    return this.watcher.stops();
  }

  /** The running members that the product has taken down since the current test began, in order. */
  membersTakenDown(): string[] {
    return this.stops()
      .filter(({ by, wasRunning }) => by === "product" && wasRunning)
      .map(({ host }) => host);
  }

  /** The stops for which the current test will fail when it ends. */
  overlappingStops(): Stop[] {
    return this.watcher.violations();
  }

  run(...args: string[]): Promise<Ran> {
    return this.start(...args).ended;
  }

  /** Starts a command and returns while it runs. Its `ended` is rejected if the command times out. */
  start(...args: string[]): Running {
    const noteEnd = this.watcher.labCommand(args);
    const child = execa(LAB, args, {
      cwd: ROOT,
      env: { ...process.env, ...this.env, ETCD_LAB_DIR: this.dir, ETCD_LAB_KEEP_LOCKS: "1" },
      all: true,
      reject: false,
      timeout: this.runTimeoutMs,
      stdin: "ignore",
    });
    stopReadingAfter(this.runTimeoutMs, child.nodeChildProcess);
    let text = "";
    child.all?.on("data", (chunk: Buffer) => {
      text += chunk.toString();
    });
    let over = false;
    const ended = child.then(({ exitCode, all, stdout, timedOut }) => {
      over = true;
      noteEnd();
      // The next command may overwrite the state, or delete the stack with its history.
      this.secrets.look();
      this.printed.push(all ?? "");
      // A command that hangs must not pass for one that failed or was refused.
      if (timedOut)
        throw new Error(`lab ${args.join(" ")} did not end in ${this.runTimeoutMs / 1000} s:\n${all}`);
      return { status: exitCode ?? 1, output: all ?? "", stdout };
    });
    const shows = async <T>(find: (output: string) => T | undefined) => {
      for (;;) {
        const isOver = over;
        const found = find(text);
        if (found !== undefined || isOver) return found;
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    };
    return { shows, ended };
  }

  /** @throws Error with the output unless the command succeeds. */
  async must(...args: string[]): Promise<Ran> {
    const ran = await this.run(...args);
    if (ran.status !== 0) throw new Error(`lab ${args.join(" ")} ended with ${ran.status}:\n${ran.output}`);
    return ran;
  }

  /** Applies the settings, then runs `pulumi up`. */
  async up(settings: Record<string, string> = {}, ...flags: string[]): Promise<Ran> {
    await this.set(settings);
    return this.run(...UP, ...flags);
  }

  /** Like {@link up}, but returns while it is still running. */
  startUp(...flags: string[]): Running {
    return this.start(...UP, ...flags);
  }

  /** Like {@link up}. @throws Error with the output unless it succeeds. */
  async mustUp(settings: Record<string, string> = {}, ...flags: string[]): Promise<string> {
    const { status, output } = await this.up(settings, ...flags);
    if (status !== 0) throw new Error(output);
    return output;
  }

  /** Like {@link up}, but throws if the run succeeds. */
  async upRefused(settings: Record<string, string> = {}, ...flags: string[]): Promise<string> {
    const { status, output } = await this.up(settings, ...flags);
    if (status === 0) throw new Error(`the up succeeded, but should have been refused:\n${output}`);
    return output;
  }

  /** Works like `pulumi config set --path`, without starting Pulumi for each setting. */
  async set(settings: Record<string, string>): Promise<void> {
    await this.editSettings((file) => {
      for (const [name, value] of Object.entries(settings)) {
        const path = name.split(/[.[\]]+/).filter(Boolean);
        const isInside = path.length > 1;
        file.setIn(pathOf(path), isInside && /^\d+$/.test(value) ? Number(value) : value);
      }
    });
  }

  unset(...names: string[]): Promise<void> {
    return this.editSettings((file) => {
      for (const name of names) file.deleteIn(pathOf([name]));
    });
  }

  private async editSettings(edit: (file: Document) => void): Promise<void> {
    // The first Pulumi command creates the stack and its settings file.
    if (!existsSync(this.settingsFile)) await this.must("pulumi", "config");
    const file = parseDocument(this.settings());
    edit(file);
    this.putSettings(file.toString({ lineWidth: 0 }));
  }

  /** The stack's settings as they are now, for {@link putSettings}. */
  settings(): string {
    return readFileSync(this.settingsFile, "utf8");
  }

  putSettings(settings: string): void {
    writeFileSync(this.settingsFile, settings, { mode: 0o600 });
  }

  /** Returns the stack's outputs, with secrets in plaintext. */
  async outputs(): Promise<Record<string, unknown>> {
    const { stdout } = await this.quietly("pulumi", "stack", "output", "--json", "--show-secrets");
    return JSON.parse(stdout) as Record<string, unknown>;
  }

  /** Returns the stack's state as text, with secrets in plaintext. */
  async plainState(): Promise<string> {
    return (await this.quietly("pulumi", "stack", "export", "--show-secrets")).stdout;
  }

  /** Edits resources in the stack's state, to simulate the passage of time or a change in the console. */
  async editState(change: (resource: StateResource) => void): Promise<void> {
    const { stdout } = await this.quietly("pulumi", "stack", "export");
    const state = JSON.parse(stdout) as { deployment: { resources: StateResource[] } };
    for (const resource of state.deployment.resources) change(resource);
    await this.importState(JSON.stringify(state));
  }

  /** Replaces the stack's state. */
  async importState(state: string): Promise<void> {
    const file = join(this.dir, "imported-state.json");
    writeFileSync(file, state, { mode: 0o600 });
    await this.must("pulumi", "stack", "import", "--file", file);
    rmSync(file);
  }

  /** Does what the command `recover` does, but in the test's process. Returns the resources that it added to the state. */
  async recover(): Promise<string[]> {
    const found = recovered((await this.quietly("pulumi", "stack", "export")).stdout);
    if (!found) return [];
    await this.importState(found.state);
    return found.urns.map((urn) => urn.split("::").pop() ?? "");
  }

  /** Simulates the passage of time: edits the state so that these members' certificates expire in `days` days. */
  leavesEndIn(days: number, members = /\d/): Promise<void> {
    return this.editState((resource) => {
      const member = /LocallySignedCert::etcd-pki-controller-(\d)$/.exec(resource.urn)?.[1];
      if (member === undefined || !members.test(member)) return;
      resource.outputs.validityEndTime = new Date(Date.now() + days * 86_400_000).toISOString();
    });
  }

  /** Returns everything that Pulumi keeps on disk: the state, its backups and its history. */
  stateFiles(): string {
    const dir = join(this.dir, "state/.pulumi");
    const files = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    return files.map((file) => readFileSync(join(file.parentPath, file.name), "utf8")).join("\n");
  }

  /** Runs a program as root on a host, without SSH. */
  async onHost(host: string, ...argv: string[]): Promise<string> {
    const pid = await this.leaderOf(host);
    const noteEnd = this.watcher.hostCommand(host, argv);
    const timeout = 180_000;
    const child = execa("nsenter", ["-t", pid, "-m", "-u", "-i", "-n", "-p", "--", ...argv], { timeout });
    stopReadingAfter(timeout, child.nodeChildProcess);
    const { stdout } = await child.finally(noteEnd);
    return stdout;
  }

  /** Returns the path at which this machine sees a host's file. */
  async pathOn(host: string, path: string): Promise<string> {
    return `/proc/${await this.leaderOf(host)}/root${path}`;
  }

  /** Calls the lab's API from inside its network. */
  async api(method: string, path: string, body?: unknown): Promise<unknown> {
    const api = path.startsWith("serviceAccounts") ? "iam" : "compute";
    const url = `http://127.0.0.1:8700/${api}/v1/projects/etcd-lab/${path}`;
    const headers = ["-H", "Authorization: Bearer lab", "-H", "Content-Type: application/json"];
    const data = body === undefined ? [] : ["-d", JSON.stringify(body)];
    const { stdout } = await this.inNetwork([
      ...["curl", "-sS", "--max-time", "60", "-X", method, url],
      ...headers,
      ...data,
    ]);
    return JSON.parse(stdout) as unknown;
  }

  /** Configures how the lab's `gcloud` handles tunnels from now on. */
  setTunnels(iap: { startMs: number; isRefused?: boolean }): Promise<void> {
    return this.setConditions({ iap });
  }

  /** Configures how the lab's API reports the VMs' consoles from now on. */
  setConsole(console: Conditions["console"]): Promise<void> {
    return this.setConditions({ console });
  }

  private async setConditions(conditions: Partial<Conditions>): Promise<void> {
    const headers = ["-H", "Authorization: Bearer lab", "-H", "Content-Type: application/json"];
    const change = ["-X", "PATCH", ...headers, "-d", JSON.stringify(conditions)];
    await this.inNetwork(["curl", "-fsS", ...change, "http://127.0.0.1:8700/lab/v1/conditions"]);
  }

  /** Runs a program in the lab's network, where Pulumi runs. */
  inNetwork(argv: readonly string[], options: Options = {}): TextProcess {
    const [program = "", ...args] = inNetwork(this.netns, argv);
    return startProcess(program, args, options);
  }

  /** Returns the lab's processes: its daemon, everything on its hosts, and Pulumi's programs and plugins. */
  processes(): number[] {
    const inHosts = machinesWithCgroups(this.netns).flatMap(processesOf);
    return [...processesWith(`ETCD_LAB_DIR=${this.dir}`), ...inHosts];
  }

  /** Lists what the lab has on this machine apart from files and processes. */
  async leftovers(): Promise<string[]> {
    const own = new RegExp(`${this.dir}/`);
    const named = new RegExp(this.netns);
    const found = async (program: string, args: string[], pattern: RegExp) => {
      const { stdout } = await execa(program, args, { reject: false });
      return stdout.split("\n").filter((line) => pattern.test(line));
    };
    return [
      ...(await found("ip", ["netns", "list"], named)),
      ...(await found("findmnt", ["--list", "--notruncate"], own)),
      ...(await found("losetup", ["--list", "--noheadings"], own)),
      ...(await found("find", ["/sys/fs/cgroup", "/etc/netns", "-maxdepth", "2"], named)),
    ];
  }

  /**
   * Kills the running engine and its children immediately with SIGKILL. `lab kill-engine` takes a second to start.
   *
   * @returns whether an engine was running.
   */
  cutNow(): boolean {
    return killEngines(this.dir).length > 0;
  }

  /** Kills this lab's processes that have one of these words as an argument, as when a laptop loses power. */
  killCommands(...words: string[]): void {
    for (const pid of processesWith(`ETCD_LAB_DIR=${this.dir}`)) {
      const argv = procList(pid, "cmdline");
      if (words.some((word) => argv.includes(word))) signal(pid, "SIGKILL");
    }
    this.cutNow();
  }

  /** Removes the lock that a killed engine has left, as docs/operate/troubleshooting.md#finish-a-run-that-failed says to. */
  async unlock(): Promise<void> {
    await this.must("pulumi", "cancel", "--yes");
  }

  /** Runs a command that is meant to print secrets, and keeps its output out of {@link printed}. */
  async quietly(...args: string[]): Promise<Ran> {
    const ran = await this.must(...args);
    this.printed.pop();
    return ran;
  }

  private async leaderOf(host: string): Promise<string> {
    const file = join(this.dir, "hosts", host, "pid");
    if (!existsSync(file)) throw new Error(`${host} is not running`);
    const pid = readFileSync(file, "utf8").trim();
    return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ")[0] ?? "";
  }
}

/** Returns the path of a setting, or of a part of one, in the stack's settings file. */
function pathOf([name, ...inside]: readonly string[]): (string | number)[] {
  return ["config", `etcd-on-gce:${name}`, ...inside.map((key) => (/^\d+$/.test(key) ? Number(key) : key))];
}
