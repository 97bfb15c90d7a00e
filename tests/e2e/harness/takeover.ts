import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { programFiles } from "../../../client/remoteFiles.ts";
import { procList } from "../../../lab/commands/shared/processes.ts";
import { Backups } from "./backups.ts";
import { Cluster, controllers } from "./cluster.ts";
import { Lab, UP } from "./lab.ts";
import { lastingParts } from "./lasting.ts";
import { expectNoKeyPublished } from "./published.ts";
import { commitOf, programOf, sumOf } from "./releasedProgram.ts";

export const HOSTS = controllers(3);
/** Where a controller keeps the records of restores, and those of backups. */
export const DATA_DISK = "/mnt/disks/etcd";
export const BACKUP_RECORDS = "/var/lib/etcd-node";

const STOPS_ALL = "a restore stops every member";
const LEAF_TYPE = ":LocallySignedCert";
const NINE_YEARS_MS = 9 * 365 * 86_400_000;
const KEY = "written";
const IN_BACKUP = "before the backup";
const LATER = "after the old release's last run";

/**
 * The steps in which a release creates a cluster and the checkout takes it over. Each `test…` method declares one test,
 * which builds on those before it. A suite adds the checks for its own format between them.
 */
export class Takeover {
  private readonly release: string;
  readonly lab = new Lab();
  readonly cluster = new Cluster(this.lab);
  readonly backups = new Backups(this.lab);
  /** The backup that the old release has made and restored. */
  backup = "";
  /** What the takeover's `pulumi up` has printed. */
  upOutput = "";
  private project = "";

  constructor(release: string) {
    this.release = release;
  }

  /** Boots the lab, and has the old release create a cluster with backups. */
  async createWithBackups(settings: Record<string, string> = {}): Promise<void> {
    await this.backups.boot();
    // The lab's stack file turns the protection off. Without the setting, the takeover has to turn it on.
    await this.lab.unset("deletionProtection");
    const etcdVersion = "3.5.37";
    await this.create({ etcdVersion, ...sumOf(etcdVersion), backupBucket: this.backups.bucket, ...settings });
  }

  /** Has the old release create a cluster in a lab that has booted. */
  async create(settings: Record<string, string> = {}): Promise<void> {
    this.project = programOf(commitOf(this.release), this.lab);
    await this.oldUp(settings);
    await this.backups.put(KEY, LATER);
  }

  async oldUp(settings: Record<string, string>): Promise<void> {
    await this.lab.set(settings);
    await this.lab.must(...UP, "-C", this.project);
  }

  async oldTool(...args: string[]): Promise<string> {
    return (await this.lab.must("tool", ...args, "-C", this.project)).output;
  }

  /** Returns a file's content on each controller, or undefined where it does not exist. */
  onEachHost(path: string): Promise<(string | undefined)[]> {
    return Promise.all(
      HOSTS.map(async (host) => {
        const file = await this.lab.pathOn(host, path);
        return existsSync(file) ? readFileSync(file, "utf8").trim() : undefined;
      }),
    );
  }

  /** @param restore how the old release restores a backup, if it has no `restore` command. */
  testOldRestore(
    restore: (backup: string) => Promise<unknown> = (backup) => this.oldTool("restore", backup, "--yes"),
  ): void {
    test(`${this.release} makes a backup and restores it`, async () => {
      await this.backups.put(KEY, IN_BACKUP);
      this.backup = await this.backups.save("controller-1");
      await this.backups.put(KEY, "after the backup");
      this.lab.allowsOverlappingStops(STOPS_ALL);
      await restore(this.backup);
      expect(await this.backups.valueOf(KEY)).toBe(IN_BACKUP);
      await this.backups.put(KEY, LATER);
    });
  }

  /**
   * Some of a restore's files exist only while it is unfinished.
   *
   * @param files which of those the old release writes.
   */
  testAbortOfOldRestore(files: readonly string[]): void {
    test(`the tool aborts a restore of ${this.release} that was killed with etcd stopped`, async () => {
      const unfinishedFiles = async () =>
        (await this.lab.onHost("controller-0", "ls", DATA_DISK))
          .split("\n")
          .filter((name) => /^restore-(in-progress|began-without|stopped-at)$/.test(name));
      this.lab.allowsOverlappingStops(STOPS_ALL);
      await this.killAtUp("restore", this.backup, "--again", "--yes");
      expect(this.lab.membersTakenDown().sort()).toEqual(HOSTS);
      expect(await unfinishedFiles()).toEqual([...files].sort());

      expect((await this.lab.run("tool", "status")).output).toContain("--abort");
      await this.lab.must("tool", "restore", "--abort", "--yes");
      expect(await this.backups.valueOf(KEY)).toBe(LATER);
      expect(await unfinishedFiles()).toEqual([]);
    });
  }

  testStatus(): void {
    test(`status reads the cluster of ${this.release}`, async () => {
      if (this.backup) await this.backups.retryFailed(HOSTS);
      const { stdout } = await this.lab.must("tool", "status");
      expect(stdout.match(/^controller-\d .* (leader|follower) /gm)).toHaveLength(HOSTS.length);
    });
  }

  /** Before 0.14.0, the leaf certificates lasted one year, so the takeover replaces them. */
  testUp({ hasTenYearCertificates = false } = {}): void {
    test("one up takes over the cluster without a restart or a console, replaces only one-year certificates, publishes no key, and leaves nothing to change", async () => {
      const before = await lastingParts(this.lab);
      expect(before.resources.length).toBeGreaterThan(30);
      await this.lab.setConsole({ isRefused: true });
      this.upOutput = await this.lab.mustUp();
      await this.lab.setConsole({});
      await expectNoKeyPublished(this.lab, HOSTS);
      const kept = before.resources.filter((line) => hasTenYearCertificates || !line.includes(LEAF_TYPE));
      const resources = expect.arrayContaining(kept);
      expect(await lastingParts(this.lab)).toEqual({ ...before, resources });
      await this.expectTenYearCertificates();
      expect(this.upOutput.includes("certificate etcd-client was replaced")).toBe(!hasTenYearCertificates);
      expect(await this.backups.valueOf(KEY)).toBe(LATER);
      expect(await this.lab.api("GET", "zones/us-west1-a/instances/controller-0")).toMatchObject({
        deletionProtection: true,
      });

      const find = ["find", "/usr/local/lib", "-path", "*/etcd-node*.py"];
      const installed = await this.lab.onHost("controller-0", ...find);
      const modules = Object.keys(programFiles()).map((name) => `/usr/local/lib/etcd-node/${name}`);
      expect(installed.trim().split("\n").sort()).toEqual(modules.sort());
      if (this.backup) await this.backups.retryFailed(HOSTS);
      await this.cluster.expectAsDeclared();
      await this.lab.must("pulumi", "preview", "--non-interactive", "--expect-no-changes");
    });
  }

  testRestoreAgain(): void {
    test(`the backup of ${this.release} is restored again only with --again, and the later write is then gone`, async () => {
      const restore = ["tool", "restore", this.backup, "--yes"];
      expect((await this.lab.must(...restore)).output).toContain("has already been restored");
      expect(await this.backups.valueOf(KEY)).toBe(LATER);

      const revision = await this.backups.revision(HOSTS);
      this.lab.allowsOverlappingStops(STOPS_ALL);
      await this.lab.must(...restore, "--again");
      expect(await this.backups.valueOf(KEY)).toBe(IN_BACKUP);
      expect(await this.backups.revision(HOSTS)).toBeGreaterThan(revision);
    });
  }

  /** Expects that each controller's history has the old release's restore, followed by the checkout's. */
  async expectBothRestoresInHistory(): Promise<void> {
    for (const history of await this.onEachHost(`${DATA_DISK}/restore-history`))
      expect(history?.split("\n")).toEqual([this.backup, expect.stringContaining("/restored-again/")]);
  }

  private async expectTenYearCertificates(): Promise<void> {
    const installed = await this.onEachHost("/etc/etcd/kubernetes.pem");
    for (const pem of [...installed, (await this.lab.outputs()).etcdClientCertPem])
      expect(Date.parse(new X509Certificate(String(pem)).validTo)).toBeGreaterThan(
        Date.now() + NINE_YEARS_MS,
      );
  }

  /** Runs a command of the old release's tool, and kills it as soon as it starts `pulumi up`. */
  private async killAtUp(command: string, ...args: string[]): Promise<void> {
    const { ended } = this.lab.start("tool", command, ...args, "-C", this.project);
    while (!this.lab.processes().some((pid) => procList(pid, "cmdline").includes("up"))) {
      const ran = await Promise.race([ended, sleep(100)]);
      if (ran) throw new Error(`${command} ended before it ran pulumi up:\n${ran.output}`);
    }
    this.lab.killCommands(command, "up");
    await ended;
    await this.lab.unlock();
  }
}
