import { known } from "../../../../cli/preflight/fact.ts";
import { containing } from "./outcome.ts";
import { Scene } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: true });
});

test("after `alerts: false`, Next: deploys it, and only then is verify", async () => {
  (await scene.deploy()).set({ alerts: false });
  for (const _ of ["the run that deletes the policies", "a second run"])
    expect((await scene.run()).nextCommands.at(-1)).toBe("pulumi up --stack dev");
  expect((await scene.up().run()).nextCommands).toEqual(containing("verify"));
});

describe("a stack in the workflows' list", () => {
  const list = (deploy: boolean) => {
    const files = { upWorkflow: "", hasTestWorkflow: false, hasCodeOwners: true, stackFiles: [] };
    scene.checkout = { root: "/fork", list: known([{ stack: "dev", deploy }]), ...files };
  };
  beforeEach(async () => void (await scene.set({ alerts: false }).deploy()).set({ alerts: undefined }));

  test("gets its alerts by a merge, and its policies after that", async () => {
    list(true);
    const { next, nextCommands } = await scene.run({ onCall: ["group:oncall@example.com"] });
    expect(nextCommands).toEqual(
      containing("source", "alerts true", "git switch", "git commit", "git push", "gh pr create"),
    );
    expect(next).toMatch(
      /gh pr merge.*has deployed the merge.*init .* --on-call group:oncall@example.com\n$/s,
    );
  });

  test("turns them off by a merge too", async () => {
    list(true);
    const { next } = await scene.set({ alerts: true }).up().set({ alerts: false }).run();
    expect(next).toMatch(/gh pr merge.*\n$/);
    expect(next).not.toContain("pulumi up");
  });

  test("is deployed by hand if they only check it", async () => {
    list(false);
    expect((await scene.set({ alerts: true }).run()).nextCommands).toContain("pulumi up --stack dev");
  });
});

describe("a stack without resources", () => {
  const BACKUP = "gs://backups/20260101T000000Z-controller-0-3.6.18.db";
  const REMOVE = "pulumi config rm --stack dev etcd-on-gce:restoreFrom";
  const PROTECT = "pulumi config set --stack dev etcd-on-gce:deletionProtection true";

  test("keeps what its earlier cluster left in the file, and init says how to undo each", async () => {
    const leftovers = { restoreFrom: BACKUP, deletionProtection: false };
    (await scene.deploy()).set(leftovers);
    expect((await scene.plan()).next).not.toMatch(/restoreFrom|deletionProtection/);
    scene.resources = undefined;
    const { next, nextCommands } = await scene.run();
    expect(scene.settings).toMatchObject(leftovers);
    expect(next).toContain(`\`${PROTECT}\``);
    expect(next).toContain(`\`${REMOVE}\``);
    expect(next).toContain(`To start with an empty cluster, run \`${REMOVE} && pulumi up --stack dev\``);
    expect(nextCommands.at(-1)).toMatch(/restore --stack dev latest$/);
  });

  test("is created by `restore` if its file names a backup, which the controllers may not read yet", async () => {
    const { nextCommands } = await scene.set({ restoreFrom: BACKUP }).run();
    expect(nextCommands.slice(-2)).toEqual(containing(`restore --stack dev ${BACKUP}`, "verify"));
  });

  test("gets no line about protection if it is the tutorial's, or is protected", async () => {
    for (const one of [scene, new Scene()])
      for (const _ of ["first run", "rerun"])
        expect((await one.run()).next).not.toContain("deletionProtection");
    expect((await new Scene().switchTo("prod", { deletionProtection: false }).run()).next).toContain(
      "deletionProtection true",
    );
  });
});
