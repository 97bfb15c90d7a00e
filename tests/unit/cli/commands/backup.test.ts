import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeBackup } from "../../../../cli/commands/backup.ts";
import { formatTable } from "../../../../cli/format.ts";
import { commandFailure } from "../../../../client/ssh/failure.ts";
import { GIT } from "../../repository.ts";
import { snapshot } from "../restore/world.ts";
import { capturedOutput, fakeControllers } from "./fakeControllers.ts";

const printed = capturedOutput();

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

test("without a quorum, it advises saving a member that has data", async () => {
  const controllers = fakeControllers([], { state: "stopped", data: "absent" }, "lost", {
    state: "no-quorum",
  });
  await expect(makeBackup(TEXT, controllers)).rejects.toThrow("backup --on controller-2 --output ~/etcd.db");
});

test("without a quorum, it prefers a member whose data is readable", async () => {
  const controllers = fakeControllers(
    [],
    { state: "stopped", data: "unreadable" },
    { state: "stopped" },
    "lost",
  );
  await expect(makeBackup(TEXT, controllers)).rejects.toThrow("backup --on controller-1 --output ~/etcd.db");
});

describe("--on with --output", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "backup-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** The member sends `data`, and then fails with `error` if there is one. */
  function save(data: Buffer, error?: string): Promise<void> {
    const download = async (path: string) => {
      writeFileSync(path, data);
      if (error) throw commandFailure(`etcd-node: controller-0: ERROR ${error}\n`);
    };
    const controllers = fakeControllers([], { state: "no-quorum" }).map((each) => ({ ...each, download }));
    const output = join(folder, "my etcd.db");
    return makeBackup({ format: "json", stack: "prod", on: "controller-0", output }, controllers);
  }
  const stderr = () => jest.mocked(process.stderr.write).mock.calls.join("");

  test("warns that a copy of the database file may lack the newest writes", async () => {
    await save(snapshot().subarray(0, -32));
    expect(stderr()).toMatch(/^warning: etcd on controller-0 .* may lack the newest writes/m);
    expect(Object.keys(JSON.parse(printed()))).toEqual(["member", "file", "sizeBytes"]);
  });

  test("does not warn about a snapshot", async () => {
    await save(snapshot());
    expect([readdirSync(folder), stderr()]).toEqual([["my etcd.db"], expect.not.stringContaining("warning")]);
  });

  test("keeps no torn copy, and prints the commands that stop etcd, copy the file and start etcd", async () => {
    const error = await save(snapshot().subarray(0, -32), "DATABASE_CHANGING: it wrote").catch(String);
    expect(error?.match(/npx .*/g)).toEqual([
      "npx --no etcd-on-gce ssh --stack prod controller-0 sudo systemctl stop etcd",
      `npx --no etcd-on-gce backup --stack prod --on controller-0 --output '${folder}/my etcd.db'`,
      "npx --no etcd-on-gce ssh --stack prod controller-0 sudo systemctl start --no-block etcd",
    ]);
    expect(readdirSync(folder)).toEqual([]);
  });

  test("does not advise stopping etcd after another failure", async () => {
    const error = await save(Buffer.alloc(0), "NO_DATA: no database").catch(String);
    expect(error).toBe("Error: controller-0: its data was not copied: NO_DATA: no database");
  });
});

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
