interface Layout {
  /** The number of pages that each of the two headers records. */
  readonly inHeaders: readonly [number, number];
  /** The number of pages in the file. */
  readonly inFile: number;
  /** The size of a database page, which bbolt sets to the operating system's memory page size when it creates the file. */
  readonly pageBytes?: number;
}

/** The entry of etcd's bucket `key` in the root page of a snapshot that etcd 3.5.33 saved before its first write. */
const NO_KEYS = "6b65790000000000000000000000000000000000000000000000000200000000000000";

/** A database whose page 2 lists no keys. Its current root is that page, or page 3. */
export function databaseWithRoot(rootPage: 2 | 3): Buffer {
  const file = database({ inHeaders: [4, 4], inFile: 4 });
  file.write(NO_KEYS, 2 * 4096 + 500, "hex");
  file.writeBigUInt64LE(2n, 32);
  file.writeBigUInt64LE(BigInt(rootPage), 4096 + 32);
  file.writeBigUInt64LE(1n, 4096 + 64);
  return file;
}

/** A database file that has only bbolt's two headers. */
export function database({ inHeaders, inFile, pageBytes = 4096 }: Layout): Buffer {
  const file = Buffer.alloc(inFile * pageBytes);
  for (const [page, count] of inHeaders.entries()) {
    const start = page * pageBytes;
    file.writeUInt32LE(0xed0cdaed, start + 16);
    file.writeUInt32LE(pageBytes, start + 24);
    file.writeBigUInt64LE(BigInt(count), start + 56);
  }
  return file;
}
