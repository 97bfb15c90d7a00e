import { memberOf, type Project } from "./cloud";
import { CannedGoogle } from "./google";
import { type Gcloud, Laptop } from "./laptop";
import { PROJECT, YOU } from "./newUser";
import { quickGcloud } from "./quickGcloud";
import { shortcuts } from "./shortcuts";

export { INIT, PROJECT, YOU } from "./newUser";

jest.mock("../../client/runProgram", () => require("./shortcuts").mockRunProgram());

/** An Owner of every project, who runs the commands that the user is told to ask for. */
export const ADMIN = "admin@example.com";

/** What a test starts with: a new project, and a laptop that is not logged in. */
export class World {
  google!: CannedGoogle;
  laptop!: Laptop;
  project!: Project;

  /** Call this where `beforeEach` may be called. */
  constructor(gcloud: Gcloud) {
    beforeEach(async () => {
      this.google = await new CannedGoogle().start();
      this.laptop = await new Laptop(this.google).start(gcloud);
      this.project = this.addProject(PROJECT);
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

  /** Saves `init` its second round of checks, in tests that are about something else. */
  enableApis(): void {
    for (const api of ["cloudkms", "compute", "iam", "iap"]) this.project.apis.add(api);
  }

  /** Has the administrator run every gcloud command in a report, and returns the commands. */
  async askAdmin(report: string): Promise<string[]> {
    const commands = [
      ...new Set([...report.matchAll(/^ +(gcloud .*)$/gm)].map(([, command = ""]) => command)),
    ];
    await this.laptop.must(commands.join("\n"), ADMIN);
    return commands;
  }
}
