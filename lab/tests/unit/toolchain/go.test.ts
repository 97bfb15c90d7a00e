import { execFileSync, spawnSync } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs, PACKAGES } from "../../../../tests/needs.ts";
import { ROOT } from "../../../checkout.ts";

const { test } = needs("Linux");

const home = mkdtempSync(join(tmpdir(), "old go-"));
afterAll(() => rmSync(home, { recursive: true }));

/** Like Debian 12's Go, it unpacks a toolchain's module without making its programs executable. */
const OLD_GO = `#!/bin/bash
case "$1 $2" in
  "env GOVERSION") echo go1.19.8 ;;
  "env GOHOSTARCH") echo amd64 ;;
  "env GOMODCACHE") echo "$HOME" ;;
  "mod download")
    mkdir -p "$HOME/$3"/{bin,pkg/tool,src}
    touch "$HOME/$3/src/_go.mod"
    echo 'echo go1.999.0' >"$HOME/$3/bin/go" ;;
  *) exit 2 ;;
esac
`;

test("a Go that is too old to switch toolchains downloads a usable one into the cache", () => {
  writeFileSync(join(home, "go"), OLD_GO, { mode: 0o755 });
  // GO_OLDEST rules out any Go that this machine has.
  const script = 'source ./common.sh; source ./go.sh; GO_OLDEST=1.999; ensure_go >/dev/null; printf %s "$GO"';
  const go = execFileSync("bash", ["--norc", "-euc", script], {
    cwd: join(ROOT, "lab/toolchain"),
    encoding: "utf8",
    env: { HOME: home, PATH: `${home}:${process.env.PATH}` },
  });
  expect(go).toContain(join(home, ".cache/etcd-on-gce"));
  expect(existsSync(join(go, "../../src/go.mod"))).toBe(true);
});

test("the setup for test:all goes on if Go cannot be downloaded", () => {
  const checkout = join(home, "checkout");
  for (const path of ["lab/bin/setup", "lab/toolchain"])
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
  appendFileSync(join(checkout, "lab/toolchain/go.sh"), "GO_OLDEST=1.999\n");
  for (const path of ["lab/toolchain/steps/packages.sh", "lab/toolchain/steps/node.sh", "sleep"])
    writeFileSync(join(checkout, path), "#!/bin/sh\n", { mode: 0o755 });
  writeFileSync(join(checkout, "go"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
  const env = { HOME: checkout, PATH: `${checkout}:${process.env.PATH}` };
  expect(
    spawnSync(join(checkout, "lab/bin/setup"), ["--without-hosts"], { encoding: "utf8", env }),
  ).toMatchObject({
    status: 0,
    stdout: expect.stringContaining("Continuing without Go"),
    stderr: expect.stringContaining("or install Go from"),
  });
});

test("the setup for npm test installs what its tests need, and nothing for a lab", () => {
  const checkout = join(home, "for-npm-test");
  for (const path of ["lab/bin/setup", "lab/toolchain"])
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
  appendFileSync(join(checkout, "lab/toolchain/go.sh"), "find_go() { :; }\n");
  const steps = join(checkout, "lab/toolchain/steps");
  for (const step of readdirSync(steps))
    writeFileSync(join(steps, step), `#!/bin/sh\n[ "$1" = make ] && echo ${step} >>"$HOME/made"\n`);
  const env = { HOME: checkout, PATH: process.env.PATH };
  execFileSync(join(checkout, "lab/bin/setup"), ["--for-npm-test"], { env });
  expect(readFileSync(join(checkout, "made"), "utf8")).toBe("packages.sh\nnode.sh\ngo.sh\nactionlint.sh\n");
});

test("the packages for npm test include every one that a test can ask for", () => {
  const toolchain = join(home, "packages/lab/toolchain");
  cpSync(join(ROOT, "lab/toolchain"), toolchain, { recursive: true });
  // The step then lists its packages instead of installing them.
  appendFileSync(join(toolchain, "common.sh"), `run_step_script() { echo "\${NEEDED[@]}"; }\n`);
  const listed = execFileSync(join(toolchain, "steps/packages.sh"), ["make", "--without-hosts"]);
  expect(String(listed).split(/\s/)).toEqual(expect.arrayContaining(Object.values(PACKAGES)));
});
