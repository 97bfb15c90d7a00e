interface Layout {
  /** The number of pages that each of the two headers records. */
  readonly inHeaders: readonly [number, number];
  /** The number of pages in the file. */
  readonly inFile: number;
  /** The size of a database page, which bbolt sets to the operating system's memory page size when it creates the file. */
  readonly pageBytes?: number;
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
