import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkInotify } from "../../../hosts/inotify.ts";

let proc: string;
beforeEach(() => {
  proc = mkdtempSync(join(tmpdir(), "inotify-"));
});
afterEach(() => rmSync(proc, { recursive: true }));

/** Fakes a machine on which one process has this many inotify instances, and some other open files. */
function machine(limit: number, used: number): void {
  mkdirSync(join(proc, "sys/fs/inotify"), { recursive: true });
  writeFileSync(join(proc, "sys/fs/inotify/max_user_instances"), `${limit}\n`);
  mkdirSync(join(proc, "17/fd"), { recursive: true });
  symlinkSync("/dev/null", join(proc, "17/fd/0"));
  for (let fd = 1; fd <= used; fd++) symlinkSync("anon_inode:inotify", join(proc, `17/fd/${fd}`));
}

test("a host starts if there are enough inotify instances", () => {
  machine(128, 118);
  expect(() => checkInotify(proc)).not.toThrow();
});

test("otherwise the error says how to raise the limit", () => {
  machine(128, 119);
  expect(() => checkInotify(proc)).toThrow(
    "119 of this machine's 128 inotify instances are in use, and a host needs 10: remove another lab, or run `sysctl -w fs.inotify.max_user_instances=1024`",
  );
});
