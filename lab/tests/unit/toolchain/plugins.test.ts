import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

const { test } = needs("Linux");

let home: string;

function step(command: string, choice = ""): string {
  const env = { HOME: home, PATH: process.env.PATH, ETCD_LAB_PLUGINS: choice };
  return execFileSync(join(ROOT, "lab/toolchain/steps/plugins.sh"), [command], { encoding: "utf8", env });
}

const plugins = () =>
  step("kinds")
    .trim()
    .split("\n")
    .map((line) => line.split(" "));

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "plugins-"));
  for (const [name, version] of plugins()) {
    const directory = join(home, `.pulumi/plugins/resource-${name}-v${version}`);
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, `pulumi-resource-${name}`), "", { mode: 0o755 });
  }
});
afterEach(() => rmSync(home, { recursive: true }));

test.each([
  [[""], "stand-in"],
  [["auto"], "official"],
  [["", "auto"], "stand-in"],
  [["", "official", ""], "official"],
  [["official", "stand-in", ""], "stand-in"],
  [["terraform"], "stand-in"],
  [["official", "terraform"], "official"],
])(
  "where the official plugins are available, setups with ETCD_LAB_PLUGINS=%j choose: %s",
  (choices, kind) => {
    for (const choice of choices) step("make", choice);
    expect(plugins().map((plugin) => plugin[2])).toEqual([kind, kind, kind]);
  },
);
