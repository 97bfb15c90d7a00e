import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../e2e/harness/lab.ts";
import { CASES, type PreviewCase } from "./cases.ts";
import { changedProgram } from "./changedProgram.ts";

const lab = new Lab();
const wanted = process.argv.slice(2);
const isWanted = ({ name }: PreviewCase) => wanted.length === 0 || wanted.includes(name);

/** Records all cases, or the named ones, in a new lab. Run as root: `node tests/previews/record.ts [NAME…]`. */
async function main(): Promise<void> {
  await lab.boot();
  try {
    await lab.mustUp();
    for (const one of CASES.filter(isWanted)) await record(one);
  } finally {
    await lab.down();
  }
  execFileSync("npx", ["biome", "format", "--write", import.meta.dirname], { stdio: "inherit" });
}

async function record({ name, settings = {}, program, replace = [] }: PreviewCase): Promise<void> {
  const before = lab.settings();
  const dir = program ? changedProgram(program) : undefined;
  try {
    await lab.set(settings);
    const flags = replace.flatMap((one) => ["--replace", `**::${one}`]);
    const at = dir ? ["-C", dir] : [];
    const command = ["pulumi", ...at, "preview", "--json", "--non-interactive", ...flags];
    const { stdout, output } = await lab.run(...command);
    if (stdout === "") throw new Error(output);
    writeFileSync(join(import.meta.dirname, `${name}.json`), JSON.stringify(JSON.parse(stdout, readByGuard)));
    console.log(`${name}: recorded`);
  } finally {
    if (dir) rmSync(dir, { recursive: true });
    lab.putSettings(before);
  }
}

const UNREAD = [
  ...["config", "detailedDiff", "diffReasons", "replaceReasons", "provider", "propertyDependencies"],
  // These contain paths from the recording machine.
  ...["sourcePosition", "stackTrace"],
];

/** Drops what the guard does not read: scripts, diffs, and all outputs except the stack's members and certificates. */
function readByGuard(key: string, value: unknown): unknown {
  if (UNREAD.includes(key)) return undefined;
  if (key === "stdin" && typeof value === "string") return `${value.length} characters`;
  if (key !== "outputs") return value;
  const { members, certificateExpiry } = value as Record<string, unknown>;
  return members ? { members, certificateExpiry } : undefined;
}

void main();
