import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { addPluginsOf } from "../../../commands/shared/projectPlugins.ts";

const dir = mkdtempSync(join(tmpdir(), "project-plugins-"));
afterAll(() => rmSync(dir, { recursive: true }));

// A child process gets the real environment, not Jest's copy of it.
jest.mock("node:child_process", () => {
  const real = jest.requireActual("node:child_process");
  const execFileSync = (file: string, args: string[], options: { env?: object }) =>
    real.execFileSync(file, args, { env: { ...process.env, ...options.env }, encoding: "utf8" });
  return { execFileSync };
});

function write(path: string, text: string): void {
  mkdirSync(join(dir, path, ".."), { recursive: true });
  writeFileSync(join(dir, path), text, { mode: 0o755 });
}

needs("Linux").test("a project gets a stand-in of each supported version that it has installed", () => {
  for (const [name, version] of Object.entries({ gcp: "10.1.0", tls: "5.0.1", command: "4.5.0" }))
    write(`project/node_modules/@pulumi/${name}/package.json`, JSON.stringify({ version }));
  process.env.ETCD_LAB_CACHE = dir;
  addPluginsOf(join(dir, "project"), join(dir, "pulumi-home"));
  const plugins = join(dir, "pulumi-home/plugins");
  expect(readdirSync(plugins).sort()).toEqual(["resource-gcp-v10.1.0", "resource-tls-v5.0.1"]);

  write("lab/plugins/bin/pulumi-resource-gcp", '#!/bin/sh\necho "$ETCD_LAB_PLUGIN_VERSION"');
  const started = execFileSync(join(plugins, "resource-gcp-v10.1.0/pulumi-resource-gcp"), [], {
    env: { ETCD_LAB_ROOT: dir },
  });
  expect(started).toBe("10.1.0\n");
});
