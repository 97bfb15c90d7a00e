import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readStackExport } from "../../core/stackExport.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { describeWithOsLogin } from "../e2e/harness/osLogin.ts";
import { logIn } from "./harness/thief.ts";

// Tests docs/operate/networks-and-ssh.md#os-login, with Google's real guest agent and OS Login modules on the hosts.

describeWithOsLogin("OS Login", () => {
  const HOSTS = controllers(3);
  const ACCOUNT = "etcd-ssh@etcd-lab.iam.gserviceaccount.com";
  const POLICY = "compute.requireOsLogin";
  let lab: Lab;
  let cluster: Cluster;
  let backups: Backups;
  let user: string;

  beforeAll(async () => {
    lab = new Lab();
    cluster = new Cluster(lab);
    backups = new Backups(lab);
    await backups.boot();
    await lab.must("login-account", "etcd-ssh");
    await lab.must("policy", "deny", POLICY);
    user = `sa_${((await lab.api("GET", `serviceAccounts/${ACCOUNT}`)) as { uniqueId: string }).uniqueId}`;
  });
  afterAll(() => lab.down());

  async function metadataOf(host: string): Promise<Record<string, string>> {
    const vm = await lab.api("GET", `zones/us-west1-${"abc"[HOSTS.indexOf(host)]}/instances/${host}`);
    const { items } = (vm as { metadata: { items: { key: string; value: string }[] } }).metadata;
    return Object.fromEntries(items.map(({ key, value }) => [key, value]));
  }

  async function deployKey(): Promise<string> {
    const key = readStackExport(await lab.plainState()).find(({ name }) => name === "etcd-deploy-key");
    return String(key?.outputs.privateKeyOpenssh);
  }

  const sudoUserOn = async (host: string) =>
    (await lab.must("ssh", host, "sudo printenv SUDO_USER")).stdout.trim();

  async function expectOnlyOsLogin(): Promise<void> {
    const key = await deployKey();
    for (const host of HOSTS) {
      const metadata = await metadataOf(host);
      expect([metadata["enable-oslogin"], metadata["ssh-keys"]]).toEqual(["TRUE", undefined]);
      expect(
        await lab.onHost(host, "find", "/home", "/root", "-name", "authorized_keys*", "-size", "+0"),
      ).toBe("");
      expect(await logIn(lab, key, host)).toMatch(/Permission denied/);
      expect(await logIn(lab, key, host, user)).toBe("in");
    }
  }

  test("a cluster comes up under the policy, without a local deploy key, and a second up changes nothing", async () => {
    await lab.mustUp({ osLoginServiceAccount: ACCOUNT });
    await cluster.expectMembers(3);
    await expectOnlyOsLogin();
    expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  });

  test("sshd still serves only the pinned host key, and the login user cannot read the metadata", async () => {
    const hostKeys = (await lab.onHost("controller-0", "sshd", "-T")).match(/^hostkey .*/gm);
    expect(hostKeys).toEqual(["hostkey /etc/ssh/pinned_host_ed25519_key"]);
    const read =
      "curl -sf -m 5 -H Metadata-Flavor:Google http://metadata.google.internal/computeMetadata/v1/instance/name";
    const { stdout } = await lab.must("ssh", "controller-0", `${read} || echo refused; sudo ${read}`);
    expect(stdout).toBe("refused\ncontroller-0");
  });

  test("the tool's commands log in as the service account", async () => {
    expect(await sudoUserOn("controller-1")).toBe(user);
    await cluster.expectAsDeclared();
    const { stdout: logs } = await lab.must("tool", "logs", "--inside");
    for (const host of HOSTS) expect(logs).toContain(host);
    expect((await lab.must("tool", "status")).output).toContain("3 of 3 members are healthy.");
    const snapshot = join(lab.dir, "snapshot.db");
    await lab.must("tool", "backup", "--output", snapshot);
    expect(readFileSync(snapshot).length).toBeGreaterThan(0);
    await lab.must("tool", "defrag", "--yes");
    expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
    await lab.onHost("controller-2", "touch", "/run/reboot-required");
    await lab.must("reboot");
    expect(lab.membersTakenDown().slice(HOSTS.length)).toEqual(["controller-2"]);
  });

  test("a preview needs no permission to impersonate the account", async () => {
    const call = (verb: string, body: object) => lab.api("POST", `serviceAccounts/${ACCOUNT}:${verb}`, body);
    const policy = await call("getIamPolicy", {});
    await call("setIamPolicy", { policy: {} });
    const preview = await lab.run("preview");
    const refresh = await lab.run("pulumi", "refresh", "--preview-only", "--non-interactive");
    await call("setIamPolicy", { policy });
    expect(preview).toMatchObject({ status: 0 });
    expect(refresh.output).toContain("iam.serviceAccounts.getAccessToken");
  });

  test("after the key is deleted from the profile, status says how to put it back, and that works", async () => {
    const call = async (method: string, path: string, token: string) => {
      const request = [
        "-fsS",
        "-X",
        method,
        "-H",
        `Authorization: Bearer ${token}`,
        `http://127.0.0.1:8700/${path}`,
      ];
      return JSON.parse((await lab.inNetwork(["curl", ...request])).stdout);
    };
    const { accessToken } = await call(
      "POST",
      `iamcredentials/v1/projects/-/serviceAccounts/${ACCOUNT}:generateAccessToken`,
      "lab",
    );
    const { sshPublicKeys } = await call("GET", `oslogin/v1/users/${ACCOUNT}/loginProfile`, accessToken);
    for (const fingerprint of Object.keys(sshPublicKeys))
      await call("DELETE", `oslogin/v1/users/${ACCOUNT}/sshPublicKeys/${fingerprint}`, accessToken);

    const { stdout } = await lab.run("tool", "status");
    process.stderr.write(`${stdout}\n`);
    await lab.mustUp({}, "--refresh");
    expect(stdout).toContain("controller-0 is running, but refused the login");
    expect(stdout).toMatch(/^Next: pulumi up --refresh$/m);
    await lab.must("tool", "status");
    expect(lab.membersTakenDown()).toEqual([]);
  });

  test("a new machine type is rolled out one VM at a time", async () => {
    await lab.mustUp({ machineType: "e2-standard-4" });
    expect(lab.membersTakenDown()).toEqual(HOSTS);
    await cluster.expectMembers(3);
  });

  test("a lost VM is recreated, and its member returns", async () => {
    await cluster.loseVm("controller-1");
    await lab.mustUp({}, "--refresh");
    expect(Object.values(await cluster.memberIds("controller-1"))).toEqual(SEED_IDS);
    expect(lab.membersTakenDown()).toEqual([]);
  });

  test("replacing the deploy key revokes the old one", async () => {
    const old = await deployKey();
    await lab.mustUp({}, "--replace", "**:PrivateKey::etcd-deploy-key");
    expect(await logIn(lab, old, "controller-0", user)).toMatch(/Permission denied/);
    expect(await sudoUserOn("controller-0")).toBe(user);
    expect(lab.membersTakenDown()).toEqual([]);
  });

  test("switching OS Login off restarts no member", async () => {
    const pids = await cluster.pids(HOSTS);
    await lab.must("policy", "allow", POLICY);
    await lab.unset("osLoginServiceAccount");
    await lab.mustUp();
    expect(await cluster.pids(HOSTS)).toEqual(pids);
    expect(await sudoUserOn("controller-2")).toBe("etcd-deploy");
    expect(await logIn(lab, await deployKey(), "controller-2", user)).toMatch(/Permission denied/);
    expect(await lab.plainState()).not.toContain("os-login-");
  });

  test("without the administrator role, the switch stops at the first VM, even on a second try", async () => {
    await lab.must("login-account", "etcd-ssh", "roles/compute.osLogin");
    await lab.must("policy", "deny", POLICY);
    for (let attempt = 0; attempt < 2; attempt++) {
      const output = await lab.upRefused({ osLoginServiceAccount: ACCOUNT, sshDialErrorLimit: "1" });
      expect(output).toContain(
        `controller-0: OS_LOGIN_REFUSED: ${user} could not log in as an administrator`,
      );
      expect(await sudoUserOn("controller-1")).toBe("etcd-deploy");
    }
    expect(lab.membersTakenDown()).toEqual([]);
  });

  test("with that role, the switch finishes without a restart, and removes the local key", async () => {
    const pids = await cluster.pids(HOSTS);
    await lab.must("login-account", "etcd-ssh");
    await lab.unset("sshDialErrorLimit");
    await lab.mustUp();
    expect(await cluster.pids(HOSTS)).toEqual(pids);
    await expectOnlyOsLogin();
    await cluster.expectAsDeclared();
  });

  test("switching to another account needs permission to impersonate it, and revokes the first account's key", async () => {
    const other = (await lab.must("login-account", "etcd-ssh-2")).stdout.trim();
    const call = (verb: string, body: object) => lab.api("POST", `serviceAccounts/${other}:${verb}`, body);
    const policy = await call("getIamPolicy", {});
    await call("setIamPolicy", { policy: {} });
    expect(await lab.upRefused({ osLoginServiceAccount: other })).toContain(
      "iam.serviceAccounts.getAccessToken",
    );
    expect(await sudoUserOn("controller-0")).toBe(user);

    await call("setIamPolicy", { policy });
    await lab.mustUp();
    const { uniqueId } = (await lab.api("GET", `serviceAccounts/${other}`)) as { uniqueId: string };
    expect(await sudoUserOn("controller-2")).toBe(`sa_${uniqueId}`);
    expect(await logIn(lab, await deployKey(), "controller-2", user)).toMatch(/Permission denied/);
    expect(lab.membersTakenDown()).toEqual([]);
  });

  test("a restore that was killed is finished with `recover` and the same command", async () => {
    lab.allowsOverlappingStops("a restore stops every member");
    await lab.mustUp({ backupBucket: backups.bucket });
    const snapshot = join(lab.dir, "to-restore.db");
    await backups.put("key", "in the snapshot");
    await lab.must("tool", "backup", "--output", snapshot);
    await backups.put("key", "after the snapshot");

    const running = lab.start("tool", "restore", snapshot, "--yes", "--verbose");
    await running.shows((output) => /-restore-\w+ created/.test(output) || undefined);
    expect(lab.cutNow()).toBe(true);
    await running.ended;
    await lab.unlock();
    await lab.must("tool", "recover");
    await lab.must("tool", "restore", snapshot, "--yes");

    expect(await backups.valueOf("key")).toBe("in the snapshot");
    await backups.retryFailed(HOSTS);
    await cluster.expectAsDeclared();
  });

  test("destroy removes the key from the account's profile", async () => {
    const profiles = () => readFileSync(join(lab.dir, "api-state.json"), "utf8");
    expect(profiles()).toMatch(/"sshPublicKeys":\{"/);
    await lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
    expect(profiles()).not.toMatch(/"sshPublicKeys":\{"/);
  });
});
