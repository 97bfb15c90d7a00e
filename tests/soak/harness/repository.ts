import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { parse, stringify } from "yaml";
import { stackStatusOf } from "../../../cli/init/decide/answers/stackStatus.ts";
import { stackActions } from "../../../cli/init/decide/stack/stackActions.ts";
import { goalOf } from "../../../cli/init/goal/goal.ts";
import { readLocalProject } from "../../../cli/init/observe/files.ts";
import { absent } from "../../../cli/preflight/fact.ts";
import { readYaml } from "../../../cli/preflight/stackFile.ts";
import { readToolchain } from "../../../lab/commands/shared/toolchain.ts";
import type { Backups } from "../../e2e/harness/backups.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { RECOMMENDED } from "../../e2e/harness/recommended.ts";
import { sumOf } from "../../e2e/harness/releasedProgram.ts";
import type { TextProcess } from "../../e2e/harness/textProcess.ts";
import { SHIPPED_STACKS } from "../../stacks/index.ts";
import { expectExit, onLaptop, ROOT } from "./laptop.ts";

const SOURCES = [
  ...["cli", "client", "components", "core", "examples", "remote", "scripts", ".github"],
  ...["index.ts", "package.json", "tsconfig.json", "Pulumi.yaml"],
];
const STACK_FILES = ["Pulumi.dev.yaml", "Pulumi.prod.yaml"];
/** The server behind the proxy that checks logins. See lab/stateBackend/buckets.ts. */
const BUCKETS_API = "http://127.0.0.1:8703/storage/v1/b";

/** The logins of lab/stateBackend/logins.ts, and one that Google no longer accepts. */
export type Login = "deployer" | "reader" | "bucket-viewer" | "expired";

interface Listing {
  readonly items?: readonly { readonly name: string; readonly generation: string }[];
}

interface Workflow {
  readonly jobs: Record<
    string,
    { readonly steps: readonly { readonly if?: string; readonly run?: string }[] }
  >;
}

export const PROJECTS = { dev: "etcd-dev", prod: "etcd-lab" };
const BUCKETS = Object.values(PROJECTS).map((project) => `${project}-pulumi`);
export const keyOf = (project: string, name = "etcd") =>
  `projects/${project}/locations/us-west1/keyRings/pulumi/cryptoKeys/${name}`;

/** A team's repository with its state in buckets, under KMS keys. It uses Pulumi without the lab's wrapper. */
export class Repository {
  private readonly lab: Lab;
  readonly dir: string;
  private readonly home: string;
  private servers: TextProcess | undefined;
  private certificateFile = "";
  private readonly searched = new Set<string>();

  constructor(lab: Lab, name: string) {
    this.lab = lab;
    this.home = join(lab.dir, "home");
    this.dir = join(this.home, name);
  }

  /** Makes this a fork. */
  copySources(): void {
    for (const name of SOURCES) cpSync(join(ROOT, name), join(this.dir, name), { recursive: true });
    for (const name of STACK_FILES) cpSync(join(SHIPPED_STACKS, name), join(this.dir, name));
    symlinkSync(join(ROOT, "node_modules"), join(this.dir, "node_modules"));
  }

  /** Runs `npm run new`, and returns what it prints. It then installs the packages as a job does, with an empty cache. */
  async generate(): Promise<string> {
    const { stdout } = await execa("npm", ["run", "new", "--", this.dir], { cwd: ROOT });
    const cache = mkdtempSync(join(this.home, "npm-cache-"));
    await execa("npm", ["ci", "--ignore-scripts", "--no-audit", `--cache=${cache}`], { cwd: this.dir });
    return stdout;
  }

  /** Starts Cloud Storage and Cloud KMS, with a bucket and a key for each stack. Call this after the lab has booted. */
  async start(moreKeys: readonly string[]): Promise<void> {
    const keys = [...Object.values(PROJECTS).map((project) => keyOf(project)), ...moreKeys];
    // Pulumi keeps the last login and the selected stack in its home, so other labs must not share it.
    mkdirSync(join(this.home, ".pulumi"));
    symlinkSync(join(readToolchain().pulumiHome, "plugins"), join(this.home, ".pulumi/plugins"));

    const flags = [...BUCKETS.map((name) => `--bucket=${name}`), ...keys.map((name) => `--key=${name}`)];
    const program = [join(ROOT, "lab/toolchain/run.sh"), "lab/stateBackend/main.ts"];
    const env = { ETCD_LAB_DIR: this.lab.dir, ETCD_LAB_ROOT: ROOT };
    this.servers = this.lab.inNetwork([...program, ...flags], { env });
    const ready = once(this.servers.stdout as NodeJS.ReadableStream, "data");
    this.certificateFile = String(await Promise.race([ready, this.servers])).trim();
  }

  /** Creates both stacks as `init` does, and points prod at the lab. */
  async prepareStacks(backups: Backups): Promise<void> {
    for (const [stack, project] of Object.entries(PROJECTS)) {
      const goal = goalOf(readLocalProject(this.dir, stack), { project });
      const actions = stackActions(goal, stackStatusOf(goal, absent()), goal.newSettings, undefined);
      await this.type(0, actions.map(({ command }) => command).join("\n"));
    }
    const file = parse(this.read("Pulumi.prod.yaml"));
    Object.assign(file.config, readYaml(join(ROOT, "Pulumi.lab.yaml")).config, {
      "etcd-on-gce:deletionProtection": true,
      "etcd-on-gce:etcdVersion": RECOMMENDED,
      "etcd-on-gce:etcdSha256": sumOf(RECOMMENDED).etcdSha256,
      "etcd-on-gce:backupBucket": backups.bucket,
    });
    this.write("Pulumi.prod.yaml", stringify(file));
  }

  async stop(): Promise<void> {
    this.servers?.stdin?.end();
    await this.servers;
  }

  read(file: string): string {
    return readFileSync(join(this.dir, file), "utf8");
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.dir, file), text);
  }

  /** Runs commands in a new shell until one fails, and returns their output. @throws Error on another exit code. */
  async type(exitCode: number | "fails", commands: string, login: Login = "deployer"): Promise<string> {
    const credentials = join(this.home, `${login}.json`);
    const user = { type: "authorized_user", client_id: "lab", client_secret: "lab", refresh_token: login };
    writeFileSync(credentials, JSON.stringify(user));
    const ran = await onLaptop(this.lab, this.dir, `set -eo pipefail\n${commands}`, {
      HOME: this.home,
      PULUMI_HOME: join(this.home, ".pulumi"),
      GOOGLE_APPLICATION_CREDENTIALS: credentials,
      SSL_CERT_FILE: this.certificateFile,
    });
    await this.searchBuckets();
    if (exitCode !== "fails") expectExit(ran, exitCode);
    else if (ran.exitCode === 0) throw new Error(`expected a failure:\n${ran.all}`);
    return ran.all ?? "";
  }

  /**
   * The steps of a workflow that run Pulumi or the tool, as one script. GitHub has required reviewers, an empty pull
   * request and no runs. The steps' outputs are written to `outputs` in the home directory, and skip no step.
   */
  workflow(file: string, stack: string, event: "push" | "schedule" = "push"): string {
    const { jobs } = parse(this.read(`.github/workflows/${file}`)) as Workflow;
    const steps = Object.values(jobs)
      .flatMap((job) => job.steps)
      .filter((step) => !step.run?.includes("require-safe.sh"))
      .filter((step) => event === "schedule" || !step.if?.includes("event_name == 'schedule'"))
      .map(({ run = "" }) => run);
    return [
      `source Pulumi.${stack}.env`,
      `export STACK=${stack} RUNNER_TEMP=$HOME GITHUB_STEP_SUMMARY=$HOME/summary GITHUB_EVENT_NAME=${event}`,
      "export GITHUB_OUTPUT=$HOME/outputs GITHUB_REPOSITORY=us/etcd",
      "export GITHUB_ACTIONS=true GITHUB_SERVER_URL=https://github.com GITHUB_SHA=ours GITHUB_ACTOR=alice",
      "gh() { if [[ $1 == api ]]; then echo '{}'; else echo 0; fi; }",
      ...steps.filter((step) => /(^| )(pulumi|npx) |require-merged/m.test(step)),
    ].join("\n");
  }

  /** The buckets are in the server's memory, so the watcher for secrets has to be given each new object. */
  private async searchBuckets(): Promise<void> {
    const get = async (path: string): Promise<Buffer> => {
      const curl = ["curl", "-fsS", "--noproxy", "*", `${BUCKETS_API}/${path}`];
      return Buffer.from((await this.lab.inNetwork(curl, { encoding: "base64" })).stdout, "base64");
    };
    for (const bucket of BUCKETS) {
      const { items = [] } = JSON.parse(String(await get(`${bucket}/o`))) as Listing;
      for (const { name, generation } of items) {
        const url = `gs://${bucket}/${name}#${generation}`;
        // A lock has no secrets, and a run in the background may remove it before it is read.
        if (this.searched.has(url) || name.startsWith(".pulumi/locks/")) continue;
        this.searched.add(url);
        this.lab.secrets.search(url, await get(`${bucket}/o/${encodeURIComponent(name)}?alt=media`));
      }
    }
  }
}
