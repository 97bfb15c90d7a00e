import { execFileSync } from "node:child_process";
import { makeBackup } from "../../../../cli/commands/backup";
import { formatTable } from "../../../../cli/format";
import { GIT } from "../../repository";
import { capturedOutput, fakeControllers } from "./fakeControllers";

capturedOutput();

const WITH_BUCKET = { backups: { last: "", ageSeconds: 0, failure: "", isTimerOn: true } };
const TEXT = { format: "text" } as const;

test("it chooses a healthy follower, and fails unless that names the backup", async () => {
  const members = [{ role: "leader" }, { state: "stopped" }, {}] as const;
  const controllers = fakeControllers([], ...members.map((member) => ({ ...member, ...WITH_BUCKET })));
  await expect(makeBackup(TEXT, controllers)).rejects.toThrow("the backup on controller-2 failed");
});

test("after an up that failed half-way, it uses a member that has been given the bucket", async () => {
  const calls: string[] = [];
  await makeBackup(TEXT, fakeControllers(calls, {}, { role: "leader", ...WITH_BUCKET }, {})).catch(() => {});
  expect(calls).toEqual(["backup-now 1"]);
});

test("if no member has a bucket, it does not claim that the setting is missing", async () => {
  await expect(makeBackup(TEXT, fakeControllers([], {}, {}, "lost"))).rejects.toThrow(
    /^backups are not set up on controller-0 and controller-1\. If you have set backupBucket, run `pulumi up` until it succeeds/,
  );
});

test.each(["-", "--format", "", "new-folder/", "no-folder/etcd.db"])(
  "--output %j is refused before anything is downloaded",
  async (output) => {
    await expect(makeBackup({ ...TEXT, output }, fakeControllers([], {}))).rejects.toThrow(
      `--output: got "${output}"; `,
    );
  },
);

test("git ignores a snapshot, and the folder that a killed download leaves", () => {
  const paths = "etcd.db\n.etcd-snapshot-a1b2c3/controller-0.db\n";
  const ignored = execFileSync(GIT, ["check-ignore", "--stdin"], { input: paths });
  expect(String(ignored)).toBe(paths);
});

test("the work of formatting a list grows linearly with its length", () => {
  const readsFor = (length: number) => {
    let reads = 0;
    const row = new Proxy(["a", "b"], {
      get(cells, key) {
        reads++;
        return Reflect.get(cells, key);
      },
    });
    formatTable(Array.from({ length }, () => row));
    return reads;
  };
  expect(readsFor(200)).toBeLessThanOrEqual(2 * readsFor(100));
});
