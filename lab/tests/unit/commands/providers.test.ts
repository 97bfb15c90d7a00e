import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

const { test } = needs("Linux");

const BINARIES = ["terraform-provider-google_v7.33.0_x5", "terraform-provider-tls_v4.3.0"];
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "providers-"));
  mkdirSync(join(home, "binaries"));
  for (const name of BINARIES) writeFileSync(join(home, "binaries", name), "", { mode: 0o755 });
});
afterEach(() => rmSync(home, { recursive: true }));

/** Applies the choice to a lab, and returns the providers that the lab then runs, or the error. */
function choose(lab: string, choice: string, hasState = false): string {
  const script = `
    const { chooseProviders, providerFor } = require("./lab/commands/shared/providers.ts");
    console.log(chooseProviders(${hasState}) ? [providerFor("gcp"), providerFor("tls")].join() : "none");`;
  const env = {
    HOME: home,
    PATH: process.env.PATH,
    ETCD_LAB_DIR: join(home, lab),
    ETCD_LAB_PLUGINS: choice,
    ETCD_LAB_PROVIDERS_DIR: join(home, "binaries"),
  };
  const { stdout, stderr } = spawnSync(process.execPath, ["-e", script], {
    cwd: ROOT,
    env,
    encoding: "utf8",
  });
  return (stdout + stderr).trim();
}

test("a lab keeps its choice of the providers, and neither another lab nor the cache learns of it", () => {
  expect(choose("a", "terraform")).toBe(BINARIES.join());
  expect(choose("a", "", true)).toBe(BINARIES.join());
  expect(choose("b", "")).toBe("none");
  expect(readdirSync(join(home, ".cache/etcd-on-gce"))).toEqual([".providers.lock"]);
  expect(choose("a", "stand-in")).toContain("this lab was started with other plugins");
  expect(choose("b", "terraform", true)).toContain("this lab was started with other plugins");
});

test("a directory without the pinned versions is refused", () => {
  rmSync(join(home, "binaries", BINARIES[1] ?? ""));
  writeFileSync(join(home, "binaries/terraform-provider-tls_v4.2.0"), "", { mode: 0o755 });
  expect(choose("a", "terraform")).toMatch(/ETCD_LAB_PROVIDERS_DIR=.*terraform-provider-tls_v4\.3\.0/);
});
