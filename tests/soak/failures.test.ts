import { recommendedRelease } from "../../core/etcd/upgrades.ts";
import { Lab } from "../e2e/harness/lab.ts";

const lab = new Lab();

beforeAll(() => lab.boot());
afterAll(() => lab.down());

// One stack goes through every way a first run can fail, and each failure is fixed before the next. The next run must
// be able to finish whatever a failed run leaves behind.
describe("a first up that fails", () => {
  test("on invalid settings reports all of them at once, before anything is created", async () => {
    const { status, output } = await lab.up({
      controllerCount: "4",
      etcdVersion: "3.5.1",
      // Without a checksum, the lab would fail first because its mirror lacks this version.
      etcdSha256: "0".repeat(64),
      sshReach: "telnet",
      contollerCount: "3",
    });
    expect(status).not.toBe(0);
    expect(output).toContain("nothing was changed");
    expect(output).toContain("- controllerCount: got 4; use 1, 3, 5 or 7");
    expect(output).toContain(
      `- etcdVersion: got "3.5.1"; 3.5.0 to 3.5.2 corrupt data; use ${recommendedRelease(5)}`,
    );
    expect(output).toContain('- sshReach: got "telnet"; use internal, iap, external or bastion');
    expect(output).toContain("- contollerCount: got a value; there is no such setting");
    expect(await lab.api("GET", "global/networks")).not.toHaveProperty("items");
    await lab.unset("controllerCount", "etcdVersion", "etcdSha256", "contollerCount");
    await lab.set({ sshReach: "internal" });
  });

  test("without etcdVersion gets the program's refusal, and not Pulumi's own", async () => {
    const { status, output } = await lab.up();
    expect(status).not.toBe(0);
    expect(output).toContain("- etcdVersion: got nothing; this setting is required");
    expect(await lab.api("GET", "global/networks")).not.toHaveProperty("items");
  });

  test("on a checksum mismatch unpacks nothing, and prints the actual and expected checksums", async () => {
    const wrong = "0".repeat(64);
    const { status, output } = await lab.up({ etcdVersion: "3.4.10", etcdSha256: wrong });
    expect(status).not.toBe(0);
    expect(output).toMatch(
      new RegExp(
        `wrong checksum for http://10\\.240\\.0\\.1:8701/etcd/v3\\.4\\.10/\\S+: got [0-9a-f]{64}, expected ${wrong}`,
      ),
    );
    expect(output).toContain("nothing was unpacked. Check etcdSha256 or the mirror");
    expect(await lab.onHost("controller-0", "sh", "-c", "ls -A /opt/etcd")).toBe("");
    await lab.unset("etcdSha256");
  });

  test("on a full boot disk says how much space is needed", async () => {
    await lab.onHost(
      "controller-2",
      "sh",
      "-c",
      "fallocate -l $(($(df --output=avail -B1 / | tail -n1) - 200000000)) /fill",
    );
    const { status, output } = await lab.up();
    await lab.onHost("controller-2", "rm", "/fill");
    expect(status).not.toBe(0);
    expect(output).toMatch(
      /controller-2: install: ERROR BOOT_DISK_FULL: no space for the release: \d+ MiB free .*, 300 MiB needed/,
    );
    expect(output).toContain("free some space or raise bootDiskSizeGb");
  });

  test("on an unreachable host names that host", async () => {
    await lab.onHost("controller-1", "systemctl", "stop", "ssh");
    const { status, output } = await lab.up({ sshDialErrorLimit: "2" });
    expect(status).not.toBe(0);
    expect(output).toMatch(/member-1-\w+.*\n(.*\n)*.*after 2 failed attempts: dial tcp 10\.240\.0\.11:22: /);
    await lab.onHost("controller-1", "systemctl", "start", "ssh");
  });

  test("on a host key mismatch refuses to connect", async () => {
    const key = "/etc/ssh/pinned_host_ed25519_key";
    await lab.onHost(
      "controller-1",
      "sh",
      "-c",
      "for i in $(seq 100); do systemctl is-active -q ssh && break; sleep 0.2; done",
    );
    await lab.onHost(
      "controller-1",
      "sh",
      "-c",
      `mv ${key} /root/kept && ssh-keygen -q -t ed25519 -N '' -f ${key} && systemctl restart ssh`,
    );
    const { status, output } = await lab.up();
    await lab.onHost("controller-1", "sh", "-c", `mv /root/kept ${key} && systemctl restart ssh`);
    expect(status).not.toBe(0);
    expect(output).toMatch(/controller-1: HOST_KEY_NOT_INSTALLED: .*No secret was sent to it/);
  });

  test("is finished by the next up, with the member IDs of Kubernetes The Hard Way", async () => {
    await lab.unset("sshDialErrorLimit");
    const { status, output } = await lab.up();
    expect([status, output]).toEqual([0, expect.stringContaining("memberList")]);
    const { stdout } = await lab.must("etcdctl", "member", "list");
    expect(stdout.match(/^\w+/gm)).toEqual(["3a57933972cb5131", "f98dc20bce6225a0", "ffed16798470cab5"]);
  });
});
