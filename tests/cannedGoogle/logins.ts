import { manualBlock } from "../manual/blocks.ts";
import { read } from "../unit/repository.ts";
import { setUpBackups } from "./backups.ts";
import { accountName, memberOf } from "./cloud.ts";
import type { Gcloud } from "./laptop.ts";
import { PROJECT, World, YOU } from "./world.ts";

const inCode = (text: string, pattern: string) =>
  [...text.matchAll(new RegExp(`\`(${pattern})\``, "g"))].map(([, name = ""]) => name);
const rowsOf = (text: string, start: RegExp) => text.split("\n").filter((line) => start.test(line));

const PERMISSIONS = read("docs/operate/security.md");
/** The roles on the project that security.md asks for. `init` itself grants those on the bucket and the key. */
const DOCUMENTED_ROLES = rowsOf(PERMISSIONS, /^\| (`init`, once|every `pulumi up`) /).flatMap((row) =>
  inCode(row.split("|")[2] ?? "", "roles/[\\w.]+"),
);
const [PERMISSIONS_FOR_UP = ""] = PERMISSIONS.split("## What a preview calls");

/** The boolean constraints in Google's enterprise foundations blueprint that concern the APIs used here. */
const BLUEPRINT = [
  "compute.disableNestedVirtualization",
  "compute.disableSerialPortAccess",
  "compute.disableVpcExternalIpv6",
  "compute.requireOsLogin",
  "compute.skipDefaultNetworkCreation",
  "iam.disableServiceAccountKeyCreation",
  "storage.publicAccessPrevention",
  "storage.uniformBucketLevelAccess",
];

/** Follows first-cluster.md and backup.md as each kind of user. */
export function testLogins(gcloud: Gcloud): void {
  const world = new World(gcloud);
  const documentedInit = manualBlock("first-init");
  const up = manualBlock("first-up");
  const init = (flags = "") => world.laptop.type(`${documentedInit.trim()} --yes ${flags}`);
  const verdicts = (report: string) => report.match(/^ {2}(PROBLEM|warning) .*/gm) ?? [];

  async function expectReady(flags = ""): Promise<string> {
    const { exitCode, all } = await init(flags);
    expect({ exitCode, all }).toEqual({ exitCode: 0, all: expect.stringContaining("is ready") });
    expect(verdicts(all)).toEqual([]);
    return all;
  }

  async function expectRefused(flags = ""): Promise<string> {
    const { exitCode, all } = await init(flags);
    expect({ exitCode, all }).toEqual({ exitCode: 1, all: expect.stringContaining("Fix the problems") });
    expect(world.google.changes.filter((change) => !change.includes("/serviceusage/"))).toEqual([]);
    return all;
  }

  /** Compares the login with security.md. @param elsewhere where to look for some of the permissions. */
  function expectMayDeploy(account: string, elsewhere: [RegExp, string | undefined][] = []): void {
    const places: [RegExp, string | undefined][] = [
      ...elsewhere,
      [/^storage/, `buckets/${PROJECT}-pulumi`],
      [/^cloudkms/, world.laptop.stackFile.secretsprovider.replace("gcpkms://", "")],
      [/./, `projects/${PROJECT}`],
    ];
    const permissions = inCode(
      PERMISSIONS_FOR_UP,
      "(?:compute|iam|iap|storage|cloudkms|serviceusage)\\.\\w+\\.\\w+",
    );
    const missing = permissions.filter((permission) => {
      const place = places.find(([pattern]) => pattern.test(permission))?.[1];
      return place && !world.google.allows(memberOf(account), permission, world.google.get(place));
    });
    expect(permissions.length).toBeGreaterThan(50);
    expect(missing).toEqual([]);
  }

  /** Runs `pulumi up`, sets up backups with a role in their project, and lists them. */
  async function expectBackups(account: string, role: string): Promise<void> {
    const { google, laptop } = world;
    google.grant(world.addProject("my-backup-project").name, memberOf(account), role);
    await laptop.must(up);
    await setUpBackups(laptop, "dev");
    const list = await laptop.must("npx --no etcd-on-gce backup list --bucket my-etcd-backups");
    expect(list).toMatch(/-controller-0-3\.5\.33\.db/);

    const bucket = google.get("buckets/my-etcd-backups");
    expect(bucket.json.location).not.toBe("US-WEST1");
    // `restore` reads a backup, may upload one, and lets the controllers read the bucket for a while.
    for (const permission of [
      "objects.get",
      "objects.create",
      "buckets.getIamPolicy",
      "buckets.setIamPolicy",
    ])
      expect([permission, google.allows(memberOf(account), `storage.${permission}`, bucket)]).toEqual([
        permission,
        true,
      ]);
    google.grant("projects/my-backup-project", "user:other@example.com", "roles/editor", "roles/viewer");
    for (const other of [
      "user:other@example.com",
      `serviceAccount:etcd-controller@${PROJECT}.iam.gserviceaccount.com`,
    ])
      for (const permission of ["storage.objects.get", "storage.objects.delete"])
        expect([other, permission, google.allows(other, permission, bucket)]).toEqual([
          other,
          permission,
          false,
        ]);
  }

  test("an Owner of a new project gets through, and a second run has nothing to do", async () => {
    world.logIn(["roles/owner"]);
    await expectReady();
    expect(world.google.get(`buckets/${PROJECT}-pulumi`).json).toMatchObject({
      iamConfiguration: { publicAccessPrevention: "enforced" },
      versioning: { enabled: true },
      lifecycle: { rule: [{ condition: { numNewerVersions: 200 } }] },
    });
    expect(JSON.parse((await init("--dry-run --format json")).stdout).commands).toEqual([]);
    expectMayDeploy(YOU);
    await expectBackups(YOU, "roles/owner");
  });

  test("someone with only the documented roles gets through", async () => {
    world.logIn(DOCUMENTED_ROLES);
    await expectReady();
    expectMayDeploy(YOU);
    await expectBackups(YOU, "roles/storage.admin");
  });

  test("the same roles give prod its backups", async () => {
    world.logIn(DOCUMENTED_ROLES);
    await expectReady("--stack prod");
    expect(world.laptop.read("Pulumi.prod.yaml")).toContain(`backupBucket: ${PROJECT}-prod-etcd-backups`);
  });

  test("an Editor is told which roles to ask for, and then gets through", async () => {
    world.logIn(["roles/editor"]);
    expect(await world.askAdmin(await expectRefused())).toEqual([
      expect.stringContaining("--role=roles/iap.tunnelResourceAccessor"),
      expect.stringContaining("--role=roles/cloudkms.admin"),
    ]);
    await expectReady();
    expectMayDeploy(YOU);
    await expectBackups(YOU, "roles/editor");
  });

  test("a service account is told which APIs to enable in its own project, and then gets through", async () => {
    const account = "deploy@my-tools-project.iam.gserviceaccount.com";
    const home = world.addProject("my-tools-project");
    world.google.add(accountName(account), home);
    world.logIn(DOCUMENTED_ROLES, account);
    const { all } = await init("--dry-run");
    expect(all).not.toContain("does not exist, or");
    expect(all).toContain(
      `gcloud services enable cloudresourcemanager.googleapis.com --project=${home.json.projectNumber}`,
    );
    await world.askAdmin(all);
    await expectReady();
    expectMayDeploy(account);
    await expectBackups(account, "roles/storage.admin");
  });

  test("a team on a Shared VPC is told which roles it needs in the host project, and then gets through", async () => {
    const host = world.addProject("my-network-project");
    host.apis.add("compute");
    const subnet = world.google.add(`${host.name}/regions/us-west1/subnetworks/backend`, host);
    world.laptop.editStackFile({ subnetwork: subnet.name, subnetCidr: "10.10.3.0/24" });
    world.logIn(DOCUMENTED_ROLES);
    const { all } = await init();
    expect(all).toMatch(/warning +Permissions: .*compute\.firewalls\.create.* my-network-project/);
    expect(all).toMatch(/not checked +Permissions: .*backend/);
    await world.askAdmin(all);
    await expectReady();
    expectMayDeploy(YOU, [
      [/^compute\.(firewalls\.|networks\.(get|updatePolicy))/, host.name],
      [/^compute\.subnetworks\.(get|use)/, subnet.name],
      [/^compute\.(networks|subnetworks|routers)\./, undefined],
    ]);
    await expectBackups(YOU, "roles/storage.admin");
  });

  test("an Owner under Google's enterprise blueprint is told to add --os-login, and then gets through", async () => {
    const { google, laptop, project } = world;
    project.policies = {
      ...Object.fromEntries(BLUEPRINT.map((name) => [name, { booleanPolicy: { enforced: true } }])),
      "compute.vmExternalIpAccess": { listPolicy: { allValues: "DENY" } },
    };
    world.logIn(["roles/owner"]);
    expect(await expectRefused()).toMatch(/compute\.requireOsLogin.*\n.*--os-login/);
    await expectReady("--os-login");

    const account = laptop.stackFile.config["etcd-on-gce:osLoginServiceAccount"];
    expect(google.allows(memberOf(account), "compute.instances.osAdminLogin", project)).toBe(true);
    expect(
      google.allows(memberOf(YOU), "iam.serviceAccounts.getAccessToken", google.get(accountName(account))),
    ).toBe(true);
    expect([...project.apis]).toEqual(expect.arrayContaining(["oslogin", "iamcredentials"]));
    expectMayDeploy(YOU);
    await expectBackups(YOU, "roles/owner");
  });

  test("while a region is down, init still tells the project's bucket from a stranger's", async () => {
    const { google } = world;
    world.logIn(["roles/owner"]);
    world.enableApis();
    google.hasOutage = true;
    const { name } = google.add(`buckets/${PROJECT}-pulumi`, world.addProject("a-strangers-project"));
    google.add("buckets/ours", world.project, { versioning: { enabled: true } });
    for (const bucket of [name, "buckets/ours"]) google.grant(bucket, memberOf(YOU), "roles/storage.admin");
    expect(await expectRefused()).toContain("is in another project");
    expect(await expectReady("--bucket ours")).not.toContain("Keep old versions");
  });
}
