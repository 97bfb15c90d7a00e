import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { types } from "node:util";
import { type Cloud, memberOf, type Project } from "./cloud.ts";
import { CannedGoogle } from "./google.ts";
import { type Gcloud, Laptop } from "./laptop.ts";
import { PROJECT, YOU } from "./newUser.ts";
import { quickGcloud } from "./quickGcloud.ts";
import type { QuickPulumi } from "./quickPulumi.ts";
import { shortcuts } from "./shortcuts.ts";

export { INIT, PROJECT, YOU } from "./newUser.ts";

jest.mock("../../client/runProgram", () => require("./shortcuts.ts").mockRunProgram());

/** An Owner of every project, who runs the commands that the user is told to ask for. */
export const ADMIN = "admin@example.com";

/** What {@link World.prepare} copies. */
interface State extends Pick<Cloud, "resources" | "changes" | "unpropagated">, Pick<QuickPulumi, "stacks"> {
  readonly files: readonly (readonly [name: string, text: string])[];
}

/** What a test starts with: a new project, and a laptop that is not logged in. */
export class World {
  google!: CannedGoogle;
  laptop!: Laptop;
  private readonly prepared = new Map<string, State>();

  /** Call this where `beforeEach` may be called. */
  constructor(gcloud: Gcloud) {
    beforeEach(async () => {
      this.google = await new CannedGoogle().start();
      this.laptop = await new Laptop(this.google).start(gcloud);
      this.addProject(PROJECT);
      if (gcloud === "quick")
        shortcuts
          .set("gcloud", (invocation) => quickGcloud(this.google, invocation))
          .set("pulumi", (invocation) => this.laptop.pulumi.run(invocation));
    });
    afterEach(() => {
      shortcuts.clear();
      this.laptop.stop();
      this.google.stop();
      expect(this.google.unanswered).toEqual([]);
    });
  }

  get project(): Project {
    return this.google.project(PROJECT);
  }

  addProject(id: string): Project {
    const project = this.google.addProject(id);
    this.google.grant(project.name, memberOf(ADMIN), "roles/owner");
    return project;
  }

  /** Logs in as someone who has exactly these roles on the project. */
  logIn(roles: readonly string[], account = YOU): void {
    this.google.grant(this.project.name, memberOf(account), ...roles);
    this.laptop.logIn(account);
  }

  /** Saves `init` its first step, in tests that are about something else. */
  enableApis(project = this.project): void {
    for (const api of ["cloudkms", "compute", "iam", "iap"]) project.apis.add(api);
  }

  /**
   * Runs scripts that only prepare a test, and that change nothing but Google, Pulumi's stacks and the stack files. If an
   * earlier test has run them from the same state, this test gets a copy of their result instead. So look up a
   * resource only afterwards.
   */
  async prepare(...scripts: string[]): Promise<void> {
    const key = JSON.stringify([scripts, this.state()], (_, value) =>
      types.isMap(value) || types.isSet(value) ? [...value] : value,
    );
    const result = this.prepared.get(key);
    if (result) return this.restore(structuredClone(result));
    for (const script of scripts) await this.laptop.must(script);
    this.prepared.set(key, structuredClone(this.state()));
  }

  /** Has the administrator run every gcloud command in a report, and returns the commands. */
  askAdmin(report: string): Promise<string[]> {
    return this.followAdvice(report, ADMIN);
  }

  /** Runs every gcloud command in a report, and returns the commands. */
  async followAdvice(report: string, account = YOU): Promise<string[]> {
    const commands = [
      ...new Set([...report.matchAll(/^ +(gcloud .*)$/gm)].map(([, command = ""]) => command)),
    ];
    await this.laptop.must(commands.join("\n"), account);
    return commands;
  }

  private state(): State {
    const { google, laptop } = this;
    const files = readdirSync(laptop.fork).filter((name) => name.startsWith("Pulumi."));
    return {
      resources: google.resources,
      changes: google.changes,
      unpropagated: google.unpropagated,
      stacks: laptop.pulumi.stacks,
      files: files.map((name) => [name, laptop.read(name)]),
    };
  }

  private restore({ resources, changes, unpropagated, stacks, files }: State): void {
    const { google, laptop } = this;
    Object.assign(google, { resources, changes, unpropagated });
    Object.assign(laptop.pulumi, { stacks });
    for (const [name, text] of files) writeFileSync(join(laptop.fork, name), text);
  }
}
