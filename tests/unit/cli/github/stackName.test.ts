import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY, TEAM } from "../../../cannedGitHub/state.ts";
import { projectOf, Workplace } from "../../../cannedGitHub/workplace.ts";

const world = new Workplace("quick");

test("init sets up a reviewed stack named prod-eu, and then has nothing left to do", async () => {
  const inFork = (name: string) => join(world.laptop.fork, name);
  renameSync(inFork("Pulumi.prod.yaml"), inFork("Pulumi.prod-eu.yaml"));
  world.listStacks({});
  world.logInAsOwner();
  const init = `npx --no etcd-on-gce init --stack prod-eu --project ${projectOf("prod")} --github ${REPOSITORY} --reviewer ${TEAM} --yes`;
  await world.laptop.must(init);

  expect([world.grants(), world.exposedGrants()]).toEqual([
    [
      "preview attribute.environment/preview-prod-eu",
      "verify attribute.environment/verify-prod-eu",
      "up attribute.environment/prod-eu",
    ],
    [],
  ]);
  expect(world.github.variables).toHaveProperty("GCP_UP_SERVICE_ACCOUNT_PROD_EU");
  expect(readFileSync(inFork(".github/workflows/up.yml"), "utf8")).toContain('stack: "prod-eu"');
  world.forgetChanges();
  await world.laptop.must(init);
  expect(world.changes).toEqual([]);
});
