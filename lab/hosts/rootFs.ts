import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { certificateFile } from "../storage/server.ts";
import type { HostRelease, HostSpec } from "./backend.ts";
import { MissingImageError } from "./baseImage.ts";
import type { Disks } from "./disks.ts";
import { mountPoints } from "./mounts.ts";
import { GATEWAY, METADATA_IP } from "./names.ts";
import { attempt, run } from "./run.ts";

/** A host's root: an overlay whose upper layer is on the host's own boot disk. */
export class RootFs {
  private readonly hostDir: string;
  private readonly baseImageDir: (release: HostRelease) => string;
  private readonly disks: Disks;
  readonly root: string;
  private readonly boot: string;

  constructor(hostDir: string, baseImageDir: (release: HostRelease) => string, disks: Disks) {
    this.hostDir = hostDir;
    this.baseImageDir = baseImageDir;
    this.disks = disks;
    this.root = join(hostDir, "root");
    this.boot = join(hostDir, "boot");
  }

  async mount(host: HostSpec): Promise<void> {
    await this.unmount();
    const baseImage = this.baseImageDir(host.release);
    if (!existsSync(baseImage)) throw new MissingImageError(host.release);
    const device = await this.disks.attach(host.bootDiskId);
    if (!(await attempt("blkid", ["--probe", device]))) {
      await run("mkfs.ext4", ["-q", "-m", "0", "-E", "lazy_itable_init=1,lazy_journal_init=1", device]);
    }
    for (const dir of [this.root, this.boot]) mkdirSync(dir, { recursive: true });
    await run("mount", ["-t", "ext4", device, this.boot]);
    const layers = { upperdir: join(this.boot, "upper"), workdir: join(this.boot, "work") };
    for (const dir of Object.values(layers)) mkdirSync(dir, { recursive: true });
    const options = `lowerdir=${baseImage},upperdir=${layers.upperdir},workdir=${layers.workdir}`;
    await run("mount", ["-t", "overlay", "overlay", "-o", options, this.root]);
    this.writeNames(host);
  }

  async unmount(): Promise<void> {
    for (const dir of [this.root, this.boot]) {
      if (isMounted(dir)) await run("umount", ["--recursive", "--lazy", dir]);
    }
  }

  private writeNames({ name, ip }: HostSpec): void {
    const etc = (file: string) => join(this.root, "etc", file);
    writeFileSync(etc("hostname"), `${name}\n`);
    const lines = [
      "127.0.0.1 localhost",
      `${METADATA_IP} metadata.google.internal metadata`,
      `${ip} ${name}`,
      `${GATEWAY} gateway storage.googleapis.com monitoring.googleapis.com`,
    ];
    writeFileSync(etc("hosts"), `${lines.join("\n")}\n`);
    this.trustStorage(join(this.root, "etc/ssl/certs/ca-certificates.crt"));
    // The lab has no DNS server, so make lookups fail at once.
    rmSync(etc("resolv.conf"), { force: true });
    writeFileSync(etc("resolv.conf"), "nameserver 127.0.0.1\noptions attempts:1 timeout:1\n");
  }

  /** Makes the host trust the lab's certificate for Google's APIs. */
  private trustStorage(bundle: string): void {
    const certificate = readFileSync(certificateFile(dirname(dirname(this.hostDir))), "utf8");
    const trusted = readFileSync(bundle, "utf8");
    if (!trusted.includes(certificate)) writeFileSync(bundle, trusted + certificate);
  }
}

/** True when something is mounted on the folder. */
function isMounted(dir: string): boolean {
  return mountPoints().includes(dir);
}
