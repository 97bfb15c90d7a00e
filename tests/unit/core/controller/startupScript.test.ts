import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { commandFailure } from "../../../../client/ssh/failure.ts";
import {
  announcedKey,
  consoleLines,
  renderKeyInstall,
  renderStartupScript,
} from "../../../../core/controller/startupScript.ts";
import { needs } from "../../../needs.ts";

needs("Linux", "ssh", "/usr/sbin/sshd").describe("run by bash", () => {
  const RESTARTED = "reset-failed ssh.service\nrestart ssh.service\n";
  let dir: string;
  let pinned: string;
  const path = (name: string) => join(dir, name);
  const read = (name: string) => readFileSync(path(name), "utf8");
  const KEY_FILE = "ssh/pinned_host_ed25519_key";
  const CONF = "ssh/sshd_config.d/10-pinned-host-key.conf";
  const SSHD_CONFIG = "ssh/sshd_config";
  const publicKeyOf = (name: string) =>
    execFileSync("ssh-keygen", ["-y", "-f", path(name)], { encoding: "utf8" }).trim();
  const fake = (program: string, script: string) =>
    writeFileSync(path(`bin/${program}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "startup-script-"));
    mkdirSync(path("bin"));
    mkdirSync(path("ssh"));
    // reset-failed fails, as it does for a unit that systemd does not know yet.
    fake("systemctl", `echo "$@" >>${dir}/calls\n[ "$1" = restart ]`);
    fake("sleep", "");
    // The real sshd reads the test's configuration. If root runs it, it needs its own directory even for that.
    fake("sshd", `exec /usr/sbin/sshd -f ${path(SSHD_CONFIG)} "$@"`);
    if (process.getuid?.() === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 });
    writeFileSync(path(SSHD_CONFIG), `Include ${path("ssh/sshd_config.d")}/*.conf\n`);
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", path("pinned")]);
    pinned = publicKeyOf("pinned");
  });
  afterEach(() => rmSync(dir, { recursive: true }));

  const inDir = (script: string) =>
    script
      .replaceAll("/etc/ssh/", `${dir}/ssh/`)
      .replaceAll("/run/sshd", path("run"))
      .replaceAll("/dev/console", path("console"));
  const env = () => ({ ...process.env, PATH: `${dir}/bin:${process.env.PATH}` });

  /** Returns the calls of systemctl. */
  function run(script: string): string {
    for (const name of ["calls", "console"]) writeFileSync(path(name), "");
    expect(execFileSync("bash", ["-s"], { input: inDir(script), encoding: "utf8", env: env() })).toBe("");
    return read("calls");
  }
  const boot = () => run(renderStartupScript(pinned));
  const install = () => run(renderKeyInstall(read("pinned")));

  test("the first boot offers a temporary key, and prints only its public half", () => {
    expect(boot()).toBe(RESTARTED);
    const lines = consoleLines(read("console"));
    expect(announcedKey(lines)).toBe(publicKeyOf(KEY_FILE));
    expect(new Set(lines.filter(Boolean)).size).toBe(1);
    expect(publicKeyOf(KEY_FILE)).not.toBe(pinned);
    expect(read(CONF)).toBe(`HostKey ${path(KEY_FILE)}\nClientAliveInterval 15\n`);
  });

  test("the pinned key replaces the temporary one, is readable only by root, and leaves no copy", () => {
    boot();
    expect(install()).toBe(RESTARTED);
    expect(read(KEY_FILE)).toBe(read("pinned"));
    expect([KEY_FILE, CONF].map((name) => statSync(path(name)).mode & 0o777)).toEqual([0o600, 0o644]);
    expect(readdirSync(path("ssh")).sort()).toEqual([
      "pinned_host_ed25519_key",
      "sshd_config",
      "sshd_config.d",
    ]);
  });

  test("a boot with the pinned key restarts nothing and prints nothing", () => {
    install();
    expect([boot(), read("console"), read(KEY_FILE)]).toEqual(["", "", read("pinned")]);
  });

  test.each([
    ["is missing", () => rmSync(path(CONF))],
    ["lacks a line", () => writeFileSync(path(CONF), `HostKey ${path(KEY_FILE)}\n`)],
  ])("a boot repairs a configuration that %s, and keeps the pinned key", (_, damage) => {
    install();
    damage();
    expect([boot(), boot(), read(KEY_FILE)]).toEqual([RESTARTED, "", read("pinned")]);
  });

  test("a boot replaces a key that cannot be read, despite what an interrupted boot has left", () => {
    for (const suffix of ["", ".new", ".new.pub"]) writeFileSync(path(KEY_FILE + suffix), "half a key");
    boot();
    expect(announcedKey(consoleLines(read("console")))).toBe(publicKeyOf(KEY_FILE));
  });

  test("an installation during a boot waits for it, so that the pinned key is not overwritten", async () => {
    const keygen = execFileSync("sh", ["-c", "command -v ssh-keygen"], { encoding: "utf8" }).trim();
    fake("ssh-keygen", `[ "$1" = -y ] || { echo generating; /bin/sleep 1; }\nexec ${keygen} "$@"`);
    const booting = spawn("bash", ["-c", inDir(renderStartupScript(pinned))], { env: env() });
    const booted = once(booting, "close");
    await once(booting.stdout, "data");
    install();
    await booted;
    expect(read(KEY_FILE)).toBe(read("pinned"));
  });

  test("a boot announces its key although the console hangs up during the first five seconds", () => {
    // A write to a directory fails, as one to a terminal does after a hangup.
    const script = `rm ${path("console")}; mkdir ${path("console")}; exec 2>/dev/null; ${renderStartupScript(pinned)}`;
    fake(
      "sleep",
      `seq "$1" >>${dir}/seconds\n[ "$(wc -l <${dir}/seconds)" != 5 ] || rmdir ${path("console")}`,
    );
    run(script);
    expect(announcedKey(consoleLines(read("console")))).toBe(publicKeyOf(KEY_FILE));
  });

  test("a boot announces its key, and edits nothing, although sshd's directory is removed while sshd restarts", () => {
    const removed = "echo 'Missing privilege separation directory' >&2; exit 255";
    const real = `exec /usr/sbin/sshd -f ${path(SSHD_CONFIG)} "$@"`;
    fake("sshd", `echo >>${dir}/tries\n[ "$(wc -l <${dir}/tries)" -gt 2 ] || { ${removed}; }\n${real}`);
    const before = read(SSHD_CONFIG);
    boot();
    expect([announcedKey(consoleLines(read("console"))), read(SSHD_CONFIG)]).toEqual([
      publicKeyOf(KEY_FILE),
      before,
    ]);
  });

  describe("if a hardening role has written an sshd_config without Include", () => {
    const hardened = () =>
      `HostKey ${path("pinned")}\nX11Forwarding no\nMatch User nobody\n  MaxSessions 1\n`;
    beforeEach(() => {
      install();
      writeFileSync(path(SSHD_CONFIG), hardened());
      chmodSync(path(SSHD_CONFIG), 0o640);
    });

    test("one boot includes only the program's file, on the first line", () => {
      expect([boot(), boot()]).toEqual([RESTARTED, ""]);
      expect(read(SSHD_CONFIG)).toBe(`Include ${path(CONF)}\n${hardened()}`);
      expect(statSync(path(SSHD_CONFIG)).mode & 0o777).toBe(0o640);
    });

    test("a file that sshd rejects is left as it is, and sshd is not restarted", () => {
      writeFileSync(path(SSHD_CONFIG), "NoSuchOption yes\n");
      expect(() => run(`exec 2>&1; ${renderStartupScript(pinned)}`)).toThrow();
      expect([read(SSHD_CONFIG), read("calls")]).toEqual(["NoSuchOption yes\n", ""]);
    });
  });

  test.each([
    ["temporary", () => renderStartupScript("ssh-ed25519 NEXT")],
    ["pinned", () => renderKeyInstall(read("pinned"))],
  ])("a mistake in sshd_config keeps the current key from being replaced with a %s one", (_, script) => {
    boot();
    const before = read(KEY_FILE);
    writeFileSync(path(SSHD_CONFIG), "NoSuchOption yes\n", { flag: "a" });
    const { status, stderr } = spawnSync("bash", ["-c", inDir(script())], { encoding: "utf8", env: env() });
    expect([status, read(KEY_FILE), read("calls")]).toEqual([1, before, RESTARTED]);
    expect(commandFailure(stderr)).toMatchObject({
      code: "SSHD_CONFIG_INVALID",
      message: expect.stringMatching(/line 2: Bad configuration option: NoSuchOption/),
    });
  });

  test("a first boot works on a VM that has no other host key yet", () => {
    writeFileSync(path(SSHD_CONFIG), `HostKey ${path("missing")}\n`, { flag: "a" });
    boot();
    expect(announcedKey(consoleLines(read("console")))).toBe(publicKeyOf(KEY_FILE));
  });

  test("no boot edits sshd_config if sshd prints its keywords in mixed case, as OpenSSH 10.4 does", () => {
    const real = `/usr/sbin/sshd -f ${path(SSHD_CONFIG)} "$@"`;
    fake("sshd", `printed=$(${real}) || exit\nprintf %s "$printed" | sed 's/^hostkey /HostKey /'`);
    const before = read(SSHD_CONFIG);
    install();
    expect([boot(), read(SSHD_CONFIG)]).toEqual(["", before]);
  });

  test("a boot announces its key although another restart of sshd cancels the first one", () => {
    const tries = `echo >>${dir}/tries\n[ "$(wc -l <${dir}/tries)" -gt 1 ]`;
    fake("systemctl", `[ "$*" = "restart ssh.service" ] || exit 1\n${tries}`);
    boot();
    expect(announcedKey(consoleLines(read("console")))).toBe(publicKeyOf(KEY_FILE));
  });

  test("restarts sshd.service if there is no ssh.service", () => {
    fake("systemctl", `echo "$@" >>${dir}/calls\n[ "$*" = "restart sshd.service" ]`);
    expect(boot()).toMatch(/restart ssh.service\nreset-failed sshd.service\nrestart sshd.service\n$/);
  });
});

describe("the key on a console", () => {
  const key = (letter: string) => `ssh-ed25519 ${letter.repeat(68)}`;
  const line = (letter: string) => `etcd-on-gce temporary host key: ${key(letter)}`;
  const found = (output: string) => announcedKey(consoleLines(output));

  test("is the last one that was printed", () => {
    expect(found(`login: \r\n${line("A")}\r\n${line("B")}\r\nmore\r\n`)).toBe(key("B"));
  });

  test.each([
    ["behind a prefix", `\nsshd[1]: Invalid user ${line("F")}\n`],
    ["behind a carriage return", `\nsshd[1]: \r${line("F")}\n`],
    ["behind an indent, as a log message's second line is", `\n    ${line("F")}\n`],
    ["followed by other text", `\n${line("F")} from 192.0.2.1\n`],
    ["at the start of the output, where its prefix may have been cut off", `${line("F")}\n`],
  ])("is never one %s", (_, output) => {
    expect(found(output)).toBeUndefined();
  });
});
