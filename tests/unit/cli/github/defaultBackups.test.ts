import { TEAM } from "../../../cannedGitHub/state.ts";
import { accountOf, NO_BACKUPS, Workplace } from "../../../cannedGitHub/workplace.ts";
import { memberOf } from "../../../cannedGoogle/cloud.ts";

// The default bucket is in the project in which the workflows' accounts have their roles.

const world = new Workplace("quick");

test("with --github, the nightly check may list the default bucket, and no job may read or delete a backup", async () => {
  const { google } = world;
  world.logInAsOwner();
  world.editFile("Pulumi.prod.yaml", (text) => text.replace(NO_BACKUPS, ""));
  await world.mustInit("prod", `--reviewer ${TEAM}`);

  const bucket = google.get("buckets/my-prod-project-prod-etcd-backups");
  const verbsOf = (job: string) =>
    ["create", "list", "get", "delete"].filter((verb) =>
      google.allows(memberOf(accountOf(job)), `storage.objects.${verb}`, bucket),
    );
  expect(["controller", "verify", "preview", "up"].map(verbsOf)).toEqual([["create"], ["list"], [], []]);
  expect(await world.audit("prod")).toMatchObject({ exitCode: 0, commands: [] });
});
