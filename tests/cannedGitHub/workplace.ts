import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { LIST_FILE, renderStackList } from "../../cli/workflows/stackList.ts";
import { renderUpWorkflow, UP_WORKFLOW } from "../../cli/workflows/upWorkflow.ts";
import { writeFiles } from "../../scripts/newRepository/write.ts";
import { accountName, type Json, memberOf } from "../cannedGoogle/cloud.ts";
import type { Gcloud } from "../cannedGoogle/laptop.ts";
import { type Ended, installPrograms, type Program } from "../cannedGoogle/programs.ts";
import { shortcuts } from "../cannedGoogle/shortcuts.ts";
import { World, YOU } from "../cannedGoogle/world.ts";
import { read } from "../unit/repository.ts";
import { isProtected } from "./exposure.ts";
import { CannedGitHub } from "./github.ts";
import { quickGh } from "./quickGh.ts";
import { REPOSITORY } from "./state.ts";

// `init` pauses while a change propagates.
jest.mock("../../cli/clock", () => require("../fakeClock.ts"));

export type Stack = "dev" | "prod";
export const projectOf = (stack: Stack): string => `my-${stack}-project`;
export const accountOf = (job: string, stack: Stack = "prod"): string =>
  `etcd-${job}@${projectOf(stack)}.iam.gserviceaccount.com`;

/** The line of prod's file that keeps `init` from giving it the default backups. */
export const NO_BACKUPS = '  etcd-on-gce:backupBucket: ""\n  etcd-on-gce:alerts: false\n';

/** The relay of {@link installPrograms} passes no stdin, so this puts it in a variable. */
const QUICK_GH = `#!/bin/sh\ncase "$*" in *--input*) GH_STDIN=$(cat) ;; esac\nGH_STDIN=$GH_STDIN exec quick-gh "$@"\n`;

/** Adds a fork on the canned GitHub, and a project for prod. With `real`, it also uses the gh on the PATH. */
export class Workplace extends World {
  github!: CannedGitHub;

  /** Call this where `beforeEach` may be called. */
  constructor(tools: Gcloud) {
    super(tools);
    let uninstall = () => {};
    beforeEach(async () => {
      this.github = new CannedGitHub();
      this.addProject(projectOf("prod"));
      this.listStacks({ dev: true, prod: true });
      // Most of these tests compare the result with a setup by hand, which has no backups.
      this.editFile("Pulumi.prod.yaml", (text) => text + NO_BACKUPS);
      if (tools === "real") await this.configureGh();
      else uninstall = await this.installQuickGh();
    });
    afterEach(() => {
      uninstall();
      this.github.stop();
      expect(this.github.unanswered).toEqual([]);
    });
  }

  /** Logs in with these roles on both projects. */
  logInToBoth(roles: readonly string[] = ["roles/owner"]): void {
    this.logIn(roles);
    this.google.grant(`projects/${projectOf("prod")}`, memberOf(YOU), ...roles);
  }

  /** Logs in as an Owner of projects whose APIs are on, in tests that are about something else. */
  logInAsOwner(): void {
    this.logInToBoth();
    this.enableApis();
    this.enableApis(this.google.project(projectOf("prod")));
  }

  /** Gives the fork a list of stacks, each with whether it is deployed. */
  listStacks(stacks: Readonly<Record<string, boolean>>): void {
    const list = Object.entries(stacks).map(([stack, deploy]) => ({ stack, deploy }));
    writeFiles(this.laptop.fork, {
      ".github/workflows/test.yml": read(".github/workflows/test.yml"),
      [LIST_FILE]: renderStackList(list),
      [UP_WORKFLOW]: renderUpWorkflow(list),
    });
  }

  command(stack: Stack, flags: string): string {
    return `npx --no etcd-on-gce init --stack ${stack} --project ${projectOf(stack)} --github ${REPOSITORY} ${flags}`;
  }

  /** Runs `init --github`, and answers yes. */
  init(stack: Stack, flags = ""): Promise<Ended & { all: string }> {
    return this.laptop.type(this.command(stack, `--yes ${flags}`));
  }

  /** Like {@link init}, but returns all output, and throws it unless `init` succeeds. */
  mustInit(stack: Stack, flags = ""): Promise<string> {
    return this.laptop.must(this.command(stack, `--yes ${flags}`));
  }

  /** Runs `init --github --dry-run`. Each finding is one text: its detail, and its fix on the next lines. */
  async audit(stack: Stack, flags = "") {
    const { stdout, exitCode, all } = await this.init(stack, `--dry-run --format json ${flags}`);
    if (exitCode > 1) throw new Error(all);
    const { findings, commands } = JSON.parse(stdout) as Record<"findings" | "commands", Json[]>;
    const withStatus = (wanted: string) =>
      findings.filter(({ status }) => status === wanted).map(({ detail, fix }) => `${detail}\n${fix}`);
    return {
      exitCode,
      commands: commands.map(({ command }): string => command),
      problems: withStatus("problem"),
      // Most tests set up only one of the two listed stacks.
      warnings: withStatus("warning").filter((text) => !text.includes("which has no variables")),
      notChecked: withStatus("not checked"),
    };
  }

  /** Runs the commands in the fixes of these findings, and answers yes if gcloud asks. */
  async repair(findings: readonly string[]): Promise<void> {
    const commands = findings.flatMap((text) => text.match(/^(gcloud|gh) .*/gm) ?? []);
    await this.laptop.must(["export CLOUDSDK_CORE_DISABLE_PROMPTS=1", ...commands].join("\n"));
  }

  get changes(): string[] {
    return [...this.google.changes, ...this.github.changes];
  }

  forgetChanges(): void {
    this.google.changes.length = 0;
    this.github.changes.length = 0;
  }

  /** Who can log in as the stack's accounts, such as `up attribute.environment/prod`. */
  grants(stack: Stack = "prod"): string[] {
    return ["preview", "verify", "up"].flatMap((job) =>
      (this.google.resources.get(accountName(accountOf(job, stack)))?.bindings ?? [])
        .flatMap(({ members }) => members)
        .map((member) => `${job} ${member.replace(/.*\/workloadIdentityPools\/github\//, "")}`),
    );
  }

  /** The grants of prod that one person with write access could use alone. */
  exposedGrants(): string[] {
    return this.grants().filter((grant) => !isProtected(this.github, grant.replace(/^\w+ /, "")));
  }

  poolOf(stack: Stack = "prod"): string {
    const { projectNumber } = this.google.project(projectOf(stack)).json;
    return `projects/${projectNumber}/locations/global/workloadIdentityPools/github`;
  }

  editFile(name: string, change: (text: string) => string): void {
    const path = join(this.laptop.fork, name);
    writeFileSync(path, change(readFileSync(path, "utf8")));
  }

  private installQuickGh(): Promise<() => void> {
    const bin = join(this.laptop.home, "bin");
    writeFileSync(join(bin, "gh"), QUICK_GH, { mode: 0o755 });
    const gh: Program = async (one) => quickGh(this.github, one, one.stdin ?? one.env.GH_STDIN ?? "");
    shortcuts.set("gh", gh);
    return installPrograms(bin, { "quick-gh": gh });
  }

  private async configureGh(): Promise<void> {
    const [dir, socket] = [join(this.laptop.home, ".config/gh"), join(this.laptop.home, "github.sock")];
    mkdirSync(dir, { recursive: true });
    writeFileSync(
      join(dir, "config.yml"),
      stringify({ version: "1", http_unix_socket: socket, telemetry: "disabled" }),
    );
    writeFileSync(
      join(dir, "hosts.yml"),
      stringify({ "github.com": { user: "you", oauth_token: "canned" } }),
    );
    await this.github.listen(socket);
  }
}
