import { shortcuts } from "../cannedGoogle/shortcuts.ts";
import { TEAM } from "./state.ts";
import { Workplace } from "./workplace.ts";

const TOOL = "npx --no etcd-on-gce";

/**
 * Kills `init` at its first change, again and again, until it has nothing left to change. A kill is simulated by
 * letting `init` start no further program.
 */
export function testKills(): void {
  const world = new Workplace("quick");

  test("init can be killed after each change, and no grant ever exists without its protection", async () => {
    const { github, google, laptop } = world;
    world.logInAsOwner();
    await laptop.must(`${TOOL} init --stack prod --project my-prod-project --yes`);
    world.forgetChanges();
    github.actions.enabled = false;
    github.workflowPermissions.can_approve_pull_request_reviews = true;

    const alive = [...shortcuts];
    const kill = () => {
      for (const name of ["/bin/sh", ...shortcuts.keys()])
        shortcuts.set(name, async () => ({ stdout: "", stderr: "killed", exitCode: 137 }));
    };
    for (const changes of [google.changes, github.changes])
      changes.push = (line) => {
        kill();
        return Array.prototype.push.call(changes, line);
      };
    const command = world.command("prod", `--yes --reviewer ${TEAM}`);

    const grantsAfterEachKill: number[] = [];
    while (grantsAfterEachKill.length < 50) {
      shortcuts.clear();
      for (const [name, program] of alive) shortcuts.set(name, program);
      google.unpropagated.clear();
      const { exitCode } = await laptop.type(command);
      expect(world.exposedGrants()).toEqual([]);
      if (world.changes.length === grantsAfterEachKill.length) {
        expect(exitCode).toBe(0);
        break;
      }
      grantsAfterEachKill.push(world.grants().length);
      expect(world.changes).toHaveLength(grantsAfterEachKill.length);
    }
    // 5 changes protect, 6 create, 15 grant roles, 4 set variables, 3 let jobs log in, and 4 turn things on.
    expect(grantsAfterEachKill).toEqual([...Array(30).fill(0), 1, 2, 3, 3, 3, 3, 3]);
  });
}
