import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import manifest from "../../../package.json" with { type: "json" };
import { needs } from "../../needs.ts";
import { FILES, ROOT, read } from "../repository.ts";

const { devDependencies } = manifest;

const CHECK = ".github/scripts/check-official-plugins.sh";

const { jobs } = parse(read(".github/workflows/official-plugins.yml"));
const job = jobs["official-plugins"];
const steps: readonly { run?: string; with?: object }[] = job.steps;

test("the job, which runs downloaded plugins, saves no cache", () => {
  expect(steps[1]?.with).toMatchObject({ "package-manager-cache": false });
});

test("the job passes its choice of plugins through sudo, runs a test that exists, and checks the plugins", () => {
  const [setup, cluster = "", check] = steps.flatMap(({ run }) => run ?? []);
  expect(job.env).toEqual({ ETCD_LAB_PLUGINS: "official" });
  expect(setup).toContain('"ETCD_LAB_PLUGINS=$ETCD_LAB_PLUGINS" lab/bin/setup');
  expect(FILES).toContain(cluster.split(" ").at(-1));
  expect(check).toContain(CHECK);
});

needs("Linux").test.each([
  ["official", 0],
  ["stand-in", 1],
  ["none", 1],
])("if the kind of one plugin is %s, the check exits with code %i", (kind, exitCode) => {
  const cache = mkdtempSync(join(tmpdir(), "plugins-"));
  for (const name of ["command", "tls", "gcp"] as const) {
    if (name === "tls" && kind === "none") continue;
    const dir = join(cache, `pulumi-home/plugins/resource-${name}-v${devDependencies[`@pulumi/${name}`]}`);
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, `pulumi-resource-${name}`), "", { mode: 0o755 });
    if (name === "tls" && kind === "stand-in") writeFileSync(join(dir, "STAND-IN"), "");
  }
  const env = { ...process.env, ETCD_LAB_CACHE: cache };
  const { status, stdout } = spawnSync(CHECK, { cwd: ROOT, env, encoding: "utf8" });
  rmSync(cache, { recursive: true });
  expect(stdout).toContain(`tls ${devDependencies["@pulumi/tls"]} ${kind}\n`);
  expect(status).toBe(exitCode);
});
