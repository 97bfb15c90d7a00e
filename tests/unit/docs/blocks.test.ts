import { spawnSync } from "node:child_process";
import { needs } from "../../needs.ts";
import { envFileAfterInit } from "../../stacks/envFile.ts";
import { FILES, GIT, ROOT, read } from "../repository.ts";
import { goesOnWithoutEnvFile, ignoredFailures } from "./ignoredFailures.ts";

/** A `sh` block of a page: what a person pastes into bash or zsh, on Linux or macOS. */
interface Block {
  readonly where: string;
  readonly lines: readonly string[];
}

const pages = FILES.filter((file) => file.endsWith(".md") && !file.startsWith("lab/tests/"));
const blocks: readonly Block[] = pages.flatMap((page) =>
  [...read(page).matchAll(/^( *)```sh\n([\s\S]*?)^\1```$/gm)].map(
    ({ 1: indent = "", 2: body = "", index }) => ({
      where: `${page}:${read(page).slice(0, index).split("\n").length + 1}`,
      // Join lines that are continued with a backslash.
      lines: body
        .split("\n")
        .map((line) => line.slice(indent.length))
        .join("\n")
        .replace(/ *\\\n */g, " ")
        .split("\n")
        .filter((line) => line !== ""),
    }),
  ),
);

/** Returns the commands in all blocks that match `start`, each on one line with its arguments. */
function commands(start: RegExp): string[] {
  return blocks.flatMap(({ where, lines }) =>
    lines
      .flatMap((line) => line.split(/ \| | && |; |\$\((?=pulumi|gcloud|npm)/))
      .map((command) =>
        command.trim().replace(/^(\(|\w+\(\) \{ |env -u \w+ |umask \d+ && |\w+=\S+ (?=pulumi|npm))*/, ""),
      )
      .filter((command) => start.test(command))
      .map((command) => `${where}: ${command}`),
  );
}

const SHELLS = Object.entries({ bash: test, zsh: needs("zsh").test });

/** Removes the quoted text from a line. */
const unquoted = (line: string) => line.replace(/'[^']*'|"(?:\\.|[^"\\])*"/g, "''");

test("the docs have shell blocks to check", () => {
  expect(blocks).not.toEqual([]);
});

for (const [shell, test] of SHELLS)
  test(`${shell} can read every block`, () => {
    const input = blocks.flatMap(({ lines }) => [...lines, ""]).join("\n");
    const { status, stderr } = spawnSync(shell, ["-n"], { input, encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

test("no block has a comment: zsh treats its words as arguments, and runs text in backticks", () => {
  const comments = blocks.flatMap(({ where, lines }) =>
    lines.filter((line) => /(^|\s)#/.test(unquoted(line))).map((line) => `${where}: ${line}`),
  );
  expect(comments).toEqual([]);
});

test("no block relies on bash: zsh does not split a variable into words, and globs what no quotes protect", () => {
  const bashOnly = blocks.flatMap(({ where, lines }) =>
    lines
      .filter((line) =>
        /(?<![\w"=])\$[A-Za-z_]\w*(?=\s|$)|(^|\s)[^\s$]*(?<!\$\{[^}]*)[*?[](?!\s|\[? )/.test(unquoted(line)),
      )
      .map((line) => `${where}: ${line}`),
  );
  expect(bashOnly).toEqual([]);
});

test("a block that overwrites, grants or deletes stops at its first failure", () => {
  const problems = blocks
    // The lab is disposable.
    .filter(({ lines }) => !lines.some((line) => /^(npm run lab|lab\/bin\/lab) /.test(line)))
    .flatMap(({ where, lines }) => ignoredFailures(lines.join("\n")).map((why) => `${where}: ${why}`));
  expect(problems).toEqual([]);
});

test.each([
  ["source Pulumi.prod.env\npulumi up", "join"],
  ["pulumi config set a b; pulumi up", "join"],
  ["KEYS=$(mktemp -d)\nrm -r x", "join"],
  ["curl -f URL | gcloud storage cp - gs://b/o", "pipe"],
  ["pulumi stack output | jq . >file", "pipe"],
  ["A=$(curl -f URL | cut -c-64) &&\n  pulumi up", "pipe"],
  ["pulumi stack output key >file", "empties"],
  ['pulumi config set a "$(curl -f URL)"', "variable"],
  ['for a in 1 2; do gcloud x delete "$a"; done', "loop"],
  ["set -e\npulumi up", "join"],
])("that test rejects %j", (block, why) => {
  expect(ignoredFailures(block)).toEqual([expect.stringContaining(why)]);
});

test("every command on a stack names it", () => {
  const onStack =
    /^pulumi (up|preview|refresh|destroy|cancel|import|config|stack (output|export|import|tag))\b/;
  const tools = /^(npm run (--silent )?|npx --no etcd-on-gce )(verify|preview|ssh|etcdctl|credentials) /;
  const all = [...commands(onStack), ...commands(tools)];
  expect(all).not.toEqual([]);
  expect(all.filter((command) => !/ (--stack|-s)[ =]\S/.test(command))).toEqual([]);
});

/** What each stack's `.env` file sets. */
const OF_A_STACK = ["PROJECT", "REGION", "PULUMI_BACKEND_URL"];

for (const [shell, test] of SHELLS)
  test(`${shell} learns where a stack is, and forgets an SSH agent that does not answer`, () => {
    const shown = [...OF_A_STACK, "SSH_AUTH_SOCK"].map((name) => `"\${${name}-none}"`).join(" ");
    const { stdout, stderr } = spawnSync(shell, ["-ec", `${envFileAfterInit("acme")}echo ${shown}`], {
      encoding: "utf8",
      env: { PATH: process.env.PATH, HOME: "/nowhere", SSH_AUTH_SOCK: "/nowhere" },
    });
    expect([stdout, stderr]).toEqual(["acme us-west1 gs://acme-pulumi none\n", ""]);
  });

test("every block stops if its env file is missing, as it is before `init` has run", () => {
  expect(blocks.filter(({ lines }) => goesOnWithoutEnvFile(lines.join("\n")))).toEqual([]);
  for (const next of ["\npulumi about", "; pulumi about", " &&\n  pulumi about\npulumi about"])
    expect(goesOnWithoutEnvFile(`source Pulumi.prod.env${next}`)).toBe(true);
});

test("every page works in a new shell: it sets the state's bucket, and each variable, before it uses them", () => {
  const unset = pages.flatMap((page) => {
    // The README's development cluster is in whichever backend its reader has.
    const known = new Set(["HOME", "PATH", ...(page === "README.md" ? ["PULUMI_BACKEND_URL"] : [])]);
    const lines = blocks.filter(({ where }) => where.startsWith(`${page}:`)).flatMap((block) => block.lines);
    return lines.flatMap((line) => {
      if (/^ *source "?(\.\/)?Pulumi\.\$?\w+\.env"?( &&|$)/.test(line))
        for (const name of OF_A_STACK) known.add(name);
      for (const [, name = ""] of line.matchAll(/(?:^|[\s;(])(?:for )?(\w+)(?:=| in )/g)) known.add(name);
      for (const name of /read -r ([\w ]+)/.exec(line)?.[1]?.split(" ") ?? []) known.add(name);
      const used = [...line.replace(/'[^']*'/g, "").matchAll(/\$\{?([A-Za-z]\w*\b)(?!:-)/g)];
      const names = used.map(([, name = ""]) => name);
      // The lab has its own state, `pulumi version` reads none, and with `--stack` the tool reads the stack's `.env` file.
      if (
        !/^ *(npm run lab|lab\/bin\/lab) /.test(line) &&
        /(^| )(pulumi(?! version )|(npm run (--silent )?|npx --no etcd-on-gce )(verify|preview|ssh|etcdctl|recover|credentials)(?![^&|;]* --stack[ =])) /.test(
          line,
        )
      )
        names.push("PULUMI_BACKEND_URL");
      return names.filter((name) => !known.has(name)).map((name) => `${page}: ${name}: ${line}`);
    });
  });
  expect(unset).toEqual([]);
});

test("every gcloud command names its project, and none of them the region", () => {
  const all = commands(
    /^(\w+=)?gcloud (?!auth login|auth application-default login|config get-value|projects |iam roles describe )/,
  );
  expect(all).not.toEqual([]);
  expect(all.filter((c) => !/ --project[ =]"?\$|gcloud projects | set-quota-project "\$/.test(c))).toEqual(
    [],
  );
  expect(all.filter((c) => / --(location|region)[ =](?!"?\$(\w+_)?REGION|global)/.test(c))).toEqual([]);
});

test("no VM in the docs gets a public address, which many organisations forbid", () => {
  const creates = commands(/^gcloud compute instances create /);
  expect(creates).not.toEqual([]);
  expect(creates.filter((command) => !command.includes(" --no-address"))).toEqual([]);
});

test("no block changes the user's selected stack or project", () => {
  const changes =
    /^(gcloud config (set|configurations)|pulumi (login|logout|stack select|org set-default))\b/;
  expect(commands(changes)).toEqual([]);
});

test("every file that a block writes into the checkout is ignored by git, unless the block adds it", () => {
  const written = blocks.flatMap(({ where, lines }) =>
    lines.flatMap((line) =>
      [...unquoted(line).matchAll(/(?<![<>])>{1,2} ?(?![&>(])([^\s;)&]+)/g)]
        .map(([, file = ""]) => file)
        .filter((file) => !/^(~\/|\/|''$)/.test(file) && !isIgnored(file))
        .filter((file) => !lines.some((other) => other.includes(`git add ${file} `)))
        .map((file) => `${where}: ${file}`),
    ),
  );
  expect(written).toEqual([]);
});

test("git ignores keys, kubeconfigs and previews, wherever a page or a person puts them", () => {
  const secret = ["ca.pem", "kubernetes-key.pem", "KEY", "known_hosts", "admin.kubeconfig", "preview.json"];
  const elsewhere = ["examples/control-plane/admin.kubeconfig", "examples/own-program/kubernetes-key.pem"];
  expect([...secret, ...elsewhere].filter((file) => !isIgnored(file))).toEqual([]);
  const committed = spawnSync(GIT, ["ls-files", "--cached", "--ignored", "--exclude-standard"], {
    cwd: ROOT,
  });
  expect(String(committed.stdout)).toBe("");
});

function isIgnored(file: string): boolean {
  return spawnSync(GIT, ["check-ignore", "--quiet", "--no-index", file], { cwd: ROOT }).status === 0;
}
