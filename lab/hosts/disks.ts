import { execFileSync } from "node:child_process";
import { closeSync, existsSync, ftruncateSync, mkdirSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { DiskSpec } from "./backend.ts";
import { attempt, run } from "./run.ts";

const BYTES_PER_GB = 1024 ** 3;
const COPY_LIMIT_MS = 120_000;

/** Disks as sparse files on loop devices, so that a full disk is really full. */
export class Disks {
  private readonly dir: string;

  constructor(labDir: string) {
    this.dir = join(labDir, "disks");
  }

  create(disk: DiskSpec): void {
    mkdirSync(this.dir, { recursive: true });
    if (disk.copyOf)
      execFileSync("cp", ["--sparse=always", this.path(disk.copyOf), this.path(disk.id)], {
        timeout: COPY_LIMIT_MS,
      });
    this.setSize(disk, disk.copyOf ? "r+" : "wx");
  }

  /** Grows a disk; a host sees the new size at once. */
  async resize(disk: DiskSpec): Promise<void> {
    this.setSize(disk, "r+");
    const device = await this.device(disk.id);
    if (device) await run("losetup", ["--set-capacity", device]);
  }

  async delete(id: string): Promise<void> {
    await this.detach(id);
    rmSync(this.path(id), { force: true });
  }

  /** Returns the disk's loop device, and creates one if needed. */
  async attach(id: string): Promise<string> {
    if (!existsSync(this.path(id))) throw new Error(`there is no disk ${id}`);
    return (await this.device(id)) ?? (await run("losetup", ["--find", "--show", this.path(id)])).trim();
  }

  async detach(id: string): Promise<void> {
    const device = await this.device(id);
    if (device) await attempt("losetup", ["--detach", device]);
  }

  /** Finds the disk's loop device, including one that was detached but is still in use. */
  private async device(id: string): Promise<string | undefined> {
    const flags = ["--list", "--noheadings", "--output", "NAME", "--associated"];
    const [name = ""] = (await run("losetup", [...flags, this.path(id)])).trim().split("\n");
    return name.trim() || undefined;
  }

  private path(id: string): string {
    return join(this.dir, `${id}.img`);
  }

  private setSize({ id, sizeGb }: DiskSpec, flags: string): void {
    const file = openSync(this.path(id), flags, 0o600);
    try {
      ftruncateSync(file, sizeGb * BYTES_PER_GB);
    } finally {
      closeSync(file);
    }
  }
}
