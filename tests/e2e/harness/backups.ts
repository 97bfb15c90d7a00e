import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { manualBlock } from "../../manual/blocks.ts";
import { etcdctlFor } from "./cluster.ts";
import type { Lab } from "./lab.ts";
import { mustType } from "./typePage.ts";

type Role = "objectCreator" | "objectViewer";

/** A lab with Cloud Storage and one bucket, and helpers for testing a cluster's backups. */
export class Backups {
  private readonly lab: Lab;
  readonly bucket = "etcd-backups";
  private readonly dir: string;

  constructor(lab: Lab) {
    this.lab = lab;
    this.dir = join(lab.dir, "buckets", this.bucket);
  }

  async boot(): Promise<void> {
    await this.lab.must("build", "storage");
    await this.lab.boot();
    this.makeBucket("objectCreator");
  }

  makeBucket(...roles: Role[]): void {
    mkdirSync(this.dir, { recursive: true });
    this.grant(...roles);
  }

  /** Grants the controllers exactly these roles on the bucket. */
  grant(...roles: Role[]): void {
    const lines = roles.map((role) => `etcd-controller@etcd-lab.iam.gserviceaccount.com ${role}`);
    writeFileSync(join(this.lab.dir, `${this.bucket}.roles`), lines.join("\n"));
  }

  fileOf(address: string): string {
    return join(this.dir, basename(address));
  }

  /** Returns the names of the backups in the bucket, oldest first. */
  objects(): string[] {
    return readdirSync(this.dir).filter((name) => name.endsWith(".db"));
  }

  /** Makes a backup on a member, and returns its URL. */
  async save(host: string): Promise<string> {
    // A backup that is still running, such as the one after a restore, may lack the test's latest writes.
    await this.untilIdle(host);
    // Backup names have a resolution of one second, so wait to avoid a name collision.
    await sleep(1000);
    return this.saveAtOnce(host);
  }

  /** Waits until no backup is running on a member, however long that takes. */
  async untilIdle(host: string): Promise<void> {
    while ((await this.lab.onHost(host, "systemctl", "list-jobs")).includes("etcd-backup.service"))
      await sleep(1000);
  }

  async saveAtOnce(host: string): Promise<string> {
    await this.start(host);
    const own = this.objects().filter((name) => name.includes(`-${host}-`));
    return `gs://${this.bucket}/${own.at(-1)}`;
  }

  /** Runs the command that backup.md gives for a controller, and rejects if the backup fails. */
  async start(host: string): Promise<void> {
    const block = manualBlock("start-backup-by-hand");
    await this.lab
      .onHost(host, "sh", "-c", `exec ${/sudo (.*)/.exec(block)?.[1]}`)
      // A large backup outlasts the limit of one command. Starting the unit again waits for the same backup.
      .catch((error) => (error.timedOut ? this.start(host) : Promise.reject(error)));
  }

  /**
   * Repeats each member's last backup if it failed. The hourly timer follows the real clock, so it can fire while a test
   * has etcd stopped, and `verify` would rightly report that failure.
   */
  async retryFailed(hosts: readonly string[]): Promise<void> {
    for (const host of hosts)
      if (existsSync(await this.lab.pathOn(host, "/var/lib/etcd-node/last-backup-failure")))
        await this.save(host);
  }

  /** Copies a backup to another folder of the bucket, and returns the copy's address. */
  async copy(address: string, folder: string): Promise<string> {
    const copy = `gs://${this.bucket}/${folder}/${basename(address)}`;
    await mustType(this.lab.dir, [`gcloud storage cp ${this.fileOf(address)} ${copy}`]);
    return copy;
  }

  /** Returns the revision of these members. @throws Error unless all have the same revision and the same data. */
  async revision(hosts: readonly string[]): Promise<number> {
    // The linearizable read makes the member apply everything that was committed.
    const ask = `${etcdctlFor()} get x >/dev/null && ${etcdctlFor()} endpoint hashkv -w json`;
    const states = await Promise.all(
      hosts.map(async (host) => {
        const [{ HashKV }] = JSON.parse(await this.lab.onHost(host, "sh", "-c", ask));
        return `${HashKV.header.revision} ${HashKV.hash}`;
      }),
    );
    if (new Set(states).size !== 1) throw new Error(`the members differ: ${states.join(", ")}`);
    return Number.parseInt(states[0] ?? "", 10);
  }

  /** Makes the bucket unavailable while `run` runs. */
  async without(run: () => Promise<void>): Promise<void> {
    renameSync(this.dir, `${this.dir}-gone`);
    await run();
    renameSync(`${this.dir}-gone`, this.dir);
  }

  async turnOff(hosts: readonly string[]): Promise<void> {
    await Promise.all(hosts.map((host) => this.lab.onHost(host, "systemctl", "disable", "--now", "etcd")));
  }

  async put(key: string, value: string): Promise<void> {
    await this.lab.must("etcdctl", "put", key, value);
  }

  /** Returns an empty string if the key does not exist. */
  async valueOf(key: string): Promise<string> {
    return (await this.lab.must("etcdctl", "get", key, "--print-value-only")).stdout.trim();
  }
}
