import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { contentHash } from "../../../../core/controller/contentHash.ts";
import {
  compressedBundle,
  parseNodeBundle,
  renderNodeBundle,
} from "../../../../core/controller/nodeBundle.ts";
import { needs } from "../../../needs.ts";

const onLinux = needs("Linux");

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "node-bundle-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

/** A bundle unpacks in /run, where only root can write, so move it to the temporary directory. */
const UNPACK_DIR = `${tmpdir()}/sent.`;
const run = (script: string) => {
  const input = script.replace("mktemp -d /run/sent.", `mktemp -d ${UNPACK_DIR}`);
  return spawnSync("bash", ["-s"], { cwd: dir, input, encoding: "utf8" });
};

onLinux.test("the bundle writes each file exactly, runs the command next to them, and cleans up", () => {
  const hostile = "$(touch pwned) `id` \\ ' \"\n\tEOF\n\n__END\n$1 $((1+1))\n}\n";
  const files = { "a.sh": hostile, b: "no newline", empty: "" };
  const { status, stdout, stderr } = run(renderNodeBundle(files, `ls; cp * ${dir}; pwd; cat`));
  expect([status, stderr]).toEqual([0, ""]);
  expect(readFileSync(join(dir, "a.sh"), "utf8")).toBe(hostile);
  expect(readFileSync(join(dir, "b"), "utf8")).toBe("no newline\n");
  expect(readFileSync(join(dir, "empty"), "utf8")).toBe("");
  const [, sent = ""] = /^a\.sh\nb\nempty\n(\S+)\n$/.exec(stdout) ?? [];
  expect(sent).toContain(UNPACK_DIR);
  expect(existsSync(sent)).toBe(false);
});

onLinux.test("a file's folders are created", () => {
  expect(run(renderNodeBundle({ "a/b/c": "c\n", "a/d": "d\n" }, "cat a/b/c a/d")).stdout).toBe("c\nd\n");
});

onLinux.test("the bundle exits with the command's exit code, and stops at the first failure", () => {
  expect(run(renderNodeBundle({}, "(exit 7)")).status).toBe(7);
  run(renderNodeBundle({}, `false\ntouch ${dir}/ran`));
  expect(readdirSync(dir)).toEqual([]);
});

onLinux.test("a truncated bundle does nothing", () => {
  const lines = renderNodeBundle({ a: "a\nb\n" }, `touch ${dir}/ran`).trimEnd().split("\n");
  for (let kept = 0; kept < lines.length; kept++) {
    run(`${lines.slice(0, kept).join("\n")}\n`);
    expect([kept, readdirSync(dir)]).toEqual([kept, []]);
  }
  run(lines.join("\n"));
  expect(readdirSync(dir)).toEqual(["ran"]);
});

test.each([
  ["/etc/x", "x", 'node file: got the name "/etc/x"'],
  ["a b", "x", 'node file: got the name "a b"'],
  ["$(id)", "x", 'node file: got the name "$(id)"'],
  ["x\n", "x", 'node file: got the name "x\\n"'],
  ["", "x", 'node file: got the name ""'],
  ["a/../b", "x", 'node file: got the name "a/../b"'],
  ["..", "x", 'node file: got the name ".."'],
  [
    "x",
    "a\n__END_OF_NODE_FILE__\nrm -rf /\n",
    "node file x: it contains the end marker __END_OF_NODE_FILE__",
  ],
])("a file %j with the content %j is refused", (name, content, message) => {
  expect(() => renderNodeBundle({ [name]: content }, "true")).toThrow(new Error(message));
});

test("files and command are read back as they were", () => {
  const files = { "a.sh": "#!/bin/sh\ncat >x <<'EOF'\n}\nmain </dev/null\n", empty: "", "in/b": "b\n" };
  const command = "sudo run \\\n  --x y";
  expect(parseNodeBundle(renderNodeBundle(files, command))).toEqual({ files, command });
  expect(() => parseNodeBundle("echo")).toThrow("it has no function main");
});

test("bundles of format f9972ad, which name files by their final paths, are read back too", () => {
  const text =
    "put() { :; }\nmain() {\nput /opt/lib/a.sh 0755 <<'__END_OF_NODE_FILE__'\n}\n__END_OF_NODE_FILE__\nplace\nrun \\\n  --x y\n}\nmain </dev/null\n";
  expect(parseNodeBundle(text)).toEqual({ files: { "a.sh": "}\n" }, command: "run \\\n  --x y" });
});

describe("a compressed bundle", () => {
  const files = { "pkg/a.py": "print('$HOME `é`')\n".repeat(500), "b.py": "", "etcd.env": "NAME=plain\n" };
  const bundle = compressedBundle(files);

  onLinux.test("writes the same files as a plain one, and nothing else", () => {
    const command = "find . -type f | sort | xargs sha256sum";
    const { stdout, status } = run(bundle(command));
    expect([status, stdout.trim().split("\n").length]).toEqual([0, 3]);
    expect(stdout).toBe(run(renderNodeBundle(files, command)).stdout);
  });

  test("is smaller, and keeps the configuration readable", () => {
    expect(bundle("true").length).toBeLessThan(renderNodeBundle(files, "true").length / 10);
    expect(bundle("true")).toContain("NAME=plain");
  });

  test("can be read back", () => {
    expect(parseNodeBundle(bundle("run"))).toEqual({ files, command: "run" });
  });

  onLinux.test("does not run its command if the compressed part is damaged", () => {
    const damaged = bundle(`touch ${dir}/ran`).replace(/^(H4sI.{30})..../m, "$1AAAA");
    expect(run(damaged).status).not.toBe(0);
    expect(readdirSync(dir)).toEqual([]);
  });

  test("has the same bytes on every machine and at every time", () => {
    expect(contentHash([bundle("true")])).toBe("e5f8e4311b74c2ef");
  });
});
