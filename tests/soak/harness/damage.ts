import { readFileSync, writeFileSync } from "node:fs";
import type { Lab } from "../../e2e/harness/lab.ts";

// Damages a member's database file in the ways that a disk or a bug in etcd can. The offsets are bbolt's.

const PAGE_BYTES = 4096;
const PAGE_FLAGS = 8;
const BRANCH_PAGE = 1;
const [FIRST_CHILD, SECOND_CHILD] = [24, 40];

/** Stops etcd, changes its database file, and starts it again without waiting. */
export async function editDatabase(lab: Lab, host: string, edit: (file: Buffer) => unknown): Promise<void> {
  await lab.onHost(host, "systemctl", "stop", "etcd");
  const path = await lab.pathOn(host, "/var/lib/etcd/member/snap/db");
  const file = readFileSync(path);
  await edit(file);
  if (file.equals(readFileSync(path))) throw new Error(`the edit left the database of ${host} unchanged`);
  writeFileSync(path, file);
  await lab.onHost(host, "systemctl", "start", "--no-block", "etcd");
}

/** Overwrites what follows each occurrence of a text. */
export function overwriteAfter(file: Buffer, text: string, bytes: Buffer): void {
  for (let at = file.indexOf(text); at >= 0; at = file.indexOf(text, at + 1))
    bytes.copy(file, at + text.length);
}

/** Makes etcd believe that it has applied every raft entry up to this index. */
export function skipEntries(file: Buffer, raftIndex: number): void {
  const index = Buffer.alloc(8);
  index.writeBigUInt64BE(BigInt(raftIndex));
  overwriteAfter(file, "consistent_index", index);
}

/** Makes each branch page refer to its first child twice. */
export function damageBranchPages(file: Buffer): void {
  for (let page = 0; page < file.length; page += PAGE_BYTES)
    if (file.readUInt16LE(page + PAGE_FLAGS) === BRANCH_PAGE)
      file.copy(file, page + SECOND_CHILD, page + FIRST_CHILD, page + FIRST_CHILD + 8);
}
