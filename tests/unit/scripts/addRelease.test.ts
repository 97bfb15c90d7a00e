import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { GENERATED } from "../../../scripts/generate.ts";
import { ROOT } from "../repository.ts";

const VERSION = "3.5.9999";
const FILES = [...new Set(GENERATED.map(({ file }) => file))];

const copy = mkdtempSync(join(tmpdir(), "add-release-"));
const server = createServer((_request, answer) =>
  answer.end(
    ["amd64", "arm64"].map((cpu) => `${"a".repeat(64)}  etcd-v${VERSION}-linux-${cpu}.tar.gz\n`).join(""),
  ),
);
const read = (file: string) => readFileSync(join(copy, file), "utf8");
const node = (...args: string[]) => execa(process.execPath, args, { cwd: copy });

beforeAll(async () => {
  for (const path of ["cli", "client", "core", "scripts", "package.json", ...FILES])
    cpSync(join(ROOT, path), join(copy, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(copy, "node_modules"));
  await once(server.listen(0, "127.0.0.1"), "listening");
});

afterAll(() => {
  server.close();
  rmSync(copy, { recursive: true });
});

test("adding a release leaves nothing for `npm run generate` to update", async () => {
  await node(
    "scripts/releases.ts",
    "add",
    VERSION,
    `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  );
  expect(read("docs/operate/upgrade.md")).toContain(`to ${VERSION} |`);
  const added = FILES.map(read);
  await node("scripts/generate.ts");
  expect(FILES.map(read)).toEqual(added);
});
