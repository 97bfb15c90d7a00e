import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { shellQuote } from "../../core/controller/shell.ts";

/** What can be told about a snapshot, or a copy of a member's database, without etcd's own tools. */
export interface SnapshotFile {
  readonly sizeBytes: number;
  /** The size that the database's own header records. A member's file can be larger, because it grows in steps. */
  readonly databaseBytes: number;
  readonly modified: Date;
  /** The SHA-256 of the database, in hex. */
  readonly digest: string;
  /** The cluster version that etcd recorded, such as `3.5.0`. Undefined if the file has none, or several. */
  readonly clusterVersion: string | undefined;
}

const PAGE_BYTES = 4096;
const CHECKSUM_BYTES = 32;
const BBOLT_MAGIC = 0xed0cdaed;
/** Where the fields are in each of the two pages that hold bbolt's header. */
const HEADER = { magic: 16, pageBytes: 24, pageCount: 56, end: 64 } as const;
/** bbolt stores a key and its value side by side. Freed pages can still hold the version from before an upgrade. */
const CLUSTER_VERSION = /clusterVersion(3\.\d{1,2}\.0)/g;
const OVERLAP_CHARS = 32;
/** The formats in which other tools, such as k3s and RKE, save snapshots. `magic` is in hex. */
const PACKED_FORMATS = [
  { format: "gzip", offset: 0, magic: "1f8b", unpack: "gzip -dc FILE >unpacked.db" },
  { format: "zip", offset: 0, magic: "504b0304", unpack: "unzip FILE" },
  { format: "zstd", offset: 0, magic: "28b52ffd", unpack: "zstd -dc FILE >unpacked.db" },
  { format: "xz", offset: 0, magic: "fd377a585a00", unpack: "xz -dc FILE >unpacked.db" },
  { format: "tar", offset: 257, magic: "7573746172", unpack: "tar -xf FILE" },
];

/** A copy of a member's database is a whole number of pages. A snapshot has a checksum after them. */
export function lacksChecksum(sizeBytes: number): boolean {
  return sizeBytes % PAGE_BYTES === 0;
}

/**
 * Checks everything about a file except its structure, which needs etcd's tools.
 *
 * @param name what to call the file in an error.
 * @throws Error if the file is not an etcd database, is cut off, or fails its checksum.
 */
export async function inspectSnapshotFile(path: string, name = path): Promise<SnapshotFile> {
  const { size, mtime } = await stat(path);
  const checksumBytes = size % PAGE_BYTES;
  const contentBytes = size - checksumBytes;
  const databaseBytes = await sizeInHeader(path);
  if (databaseBytes === undefined) throw new Error(await whyNotDatabase(path, name));
  if (contentBytes === 0 || ![0, CHECKSUM_BYTES].includes(checksumBytes))
    throw new Error(
      `${name} is incomplete: it ends in the middle of a page, after ${size} bytes. Copy it again`,
    );
  // An interrupted `snapshot save` ends between two pages, and so looks like a copy of a member's database.
  if (contentBytes < databaseBytes)
    throw new Error(
      `${name} is incomplete: it has only ${contentBytes} of the database's ${databaseBytes} bytes. Copy it again`,
    );

  const hash = createHash("sha256");
  const versions = new Set<string | undefined>();
  let text = "";
  for await (const chunk of createReadStream(path, { end: contentBytes - 1 })) {
    hash.update(chunk);
    text = text.slice(-OVERLAP_CHARS) + chunk.toString("latin1");
    for (const [, version] of text.matchAll(CLUSTER_VERSION)) versions.add(version);
  }
  const digest = hash.digest();
  if (checksumBytes > 0 && !digest.equals(await readRange(path, contentBytes, size)))
    throw new Error(
      `${name} is damaged: its checksum does not match. Copy it again, or use another snapshot`,
    );
  return {
    sizeBytes: size,
    databaseBytes,
    modified: mtime,
    digest: digest.toString("hex"),
    clusterVersion: versions.size === 1 ? [...versions][0] : undefined,
  };
}

async function whyNotDatabase(path: string, name: string): Promise<string> {
  const start = await readRange(path, 0, PAGE_BYTES);
  const packed = PACKED_FORMATS.find(({ offset, magic }) => start.toString("hex", offset).startsWith(magic));
  if (!packed)
    return `${name} is not an etcd snapshot or database file. Create one with \`etcdctl snapshot save\``;
  // A downloaded file has a temporary path, which is of no use to the operator.
  const command = name === path ? packed.unpack.replace("FILE", () => shellQuote(path)) : packed.unpack;
  return `${name} is packed with ${packed.format}. Unpack it with \`${command}\`, and restore the result`;
}

/**
 * Returns undefined unless the file starts like a database. bbolt writes its two headers in turn, and a crash can leave
 * either one damaged, so the smaller size is the one that is certain.
 */
async function sizeInHeader(path: string): Promise<number | undefined> {
  const sizes = (await headersOf(path)).map(({ pageBytes, pageCount }) => pageBytes * pageCount);
  return sizes.length > 0 ? Math.min(...sizes) : undefined;
}

type Header = Readonly<Record<"pageBytes" | "pageCount", number>>;

async function headersOf(path: string): Promise<Header[]> {
  const first = await headerAt(path, 0);
  const second = first && (await headerAt(path, first.pageBytes));
  return [first, second].filter((header) => header !== undefined);
}

async function headerAt(path: string, offset: number): Promise<Header | undefined> {
  const page = await readRange(path, offset, offset + HEADER.end);
  if (page.length < HEADER.end || page.readUInt32LE(HEADER.magic) !== BBOLT_MAGIC) return undefined;
  return {
    pageBytes: page.readUInt32LE(HEADER.pageBytes),
    pageCount: Number(page.readBigUInt64LE(HEADER.pageCount)),
  };
}

async function readRange(path: string, start: number, end: number): Promise<Buffer> {
  return Buffer.concat(await createReadStream(path, { start, end: end - 1 }).toArray());
}
