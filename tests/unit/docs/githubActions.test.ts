import { TEAM } from "../../cannedGitHub/state.ts";
import { accountOf, Workplace } from "../../cannedGitHub/workplace.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
import { read } from "../repository.ts";

const page = read("docs/operate/github-actions.md");
const world = new Workplace("quick");
const JOBS = ["preview", "verify", "up"];
const PLACES = [
  "projects/my-dev-project",
  "buckets/my-dev-project-pulumi",
  "projects/my-dev-project/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd",
];

const inCode = (text = "") => [...text.matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name);

beforeEach(async () => {
  world.logInAsOwner();
  await world.mustInit("dev", `--reviewer ${TEAM}`);
});

test("the page lists the roles and the variables that init sets up", () => {
  for (const job of JOBS) {
    const cells = new RegExp(`^\\| \`etcd-${job}\` .*`, "m").exec(page)?.[0].split("|").slice(3, 6) ?? [];
    const granted = PLACES.map((name) =>
      world.google
        .get(name)
        .bindings.filter(({ members }) => members.includes(memberOf(accountOf(job, "dev"))))
        .map(({ role }) => role.replace("roles/", "")),
    );
    expect(cells.map(inCode)).toEqual(granted);
  }
  expect(page.match(/\b[A-Z_]+_DEV\b/g)).toEqual(Object.keys(world.github.variables));
});

test("by Google's roles, each account has what security.md asks for, and only etcd-up can write", () => {
  const [up = [], preview = []] = read("docs/operate/security.md")
    .split(/## What a preview calls|## On the backup bucket/)
    .map((text) =>
      inCode(text).filter((name) => /^(compute|iam|iap|storage|cloudkms)\.\w+\.\w+$/.test(name)),
    );
  const allowed = (job: string, permissions: string[]) =>
    permissions.filter((permission) =>
      PLACES.some((name) =>
        world.google.allows(memberOf(accountOf(job, "dev")), permission, world.google.get(name)),
      ),
    );
  expect(preview).not.toEqual([]);
  expect([allowed("up", up), allowed("preview", preview), allowed("verify", preview)]).toEqual([
    up,
    preview,
    preview,
  ]);

  // Anyone who writes the state can run code in the next up, and a preview runs unreviewed code.
  const beyondReading = up.filter(
    (name) => !/\.(get|list|getFromFamily|getSerialPortOutput|useToDecrypt|useReadOnly)$/.test(name),
  );
  expect([allowed("preview", beyondReading), allowed("verify", beyondReading)]).toEqual([
    [],
    ["iap.tunnelInstances.accessViaIAP"],
  ]);
});
