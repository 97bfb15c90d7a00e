import { execFileSync } from "node:child_process";
import * as pulumi from "@pulumi/pulumi";
import type { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import { EtcdCluster } from "../../../components/etcdCluster.ts";
import { parseUrn } from "../../../core/urn.ts";
import { commandsOf, wordsOf } from "../../e2e/harness/page.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { graphOf } from "../components/mocks.ts";
import { REQUIRED } from "../core/settings/parsed.ts";
import { FILES, read } from "../repository.ts";

// Pulumi ignores a pattern that matches nothing, and exits with code 0. A pattern that matches too much also changes
// the stack's other cluster. So every pattern in the manual is matched here against the URNs of the real program.

interface Cluster {
  readonly name: string;
  readonly namePrefix: string;
}

const DEFAULT: Cluster = { name: "etcd", namePrefix: "" };
/** Its names all end with those of the default cluster, so a pattern that starts with a wildcard matches both. */
const SECOND: Cluster = { name: "events-etcd", namePrefix: "events" };

/** A pattern as a page spells it, and the resources that it is meant for, as `TYPE NAME`. */
interface Expectation {
  readonly page: string;
  readonly pattern: string;
  readonly intended: (cluster: string, prefix: string) => string[];
  /** The size of the cluster that the page speaks of. @default 3 */
  readonly controllerCount?: number;
}

const ALL = [0, 1, 2];
const phase = (name: string, indexes: number[]) => (_: string, prefix: string) =>
  indexes.map((index) => `Command ${prefix}member-${index}-${name}`);

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: These are the shell's variables, as the pages spell them.
const EXPECTATIONS: readonly Expectation[] = [
  {
    page: "certificates.md",
    pattern: '"**:LocallySignedCert::$CLUSTER-pki-$CONTROLLER"',
    intended: (cluster, prefix) => [`LocallySignedCert ${cluster}-pki-${prefix}controller-1`],
  },
  {
    page: "certificates.md",
    pattern: '"**:PrivateKey::$CLUSTER-pki-$CONTROLLER-key"',
    intended: (cluster, prefix) => [`PrivateKey ${cluster}-pki-${prefix}controller-1-key`],
  },
  ...["certificates.md", "upgrade.md"].map((page) => ({
    page,
    pattern: '"**::${NAME_PREFIX}member-*-install"',
    intended: phase("install", ALL),
  })),
  // This one is for a control-plane stack, and must do no harm if someone runs it in the etcd stack.
  { page: "examples/control-plane/README.md", pattern: "'**::kube-apiserver-1-install'", intended: () => [] },
  ...["member-down.md", "error-codes.md"].map((page) => ({
    page,
    pattern: '"**::${NAME_PREFIX}member-$N-converge"',
    intended: phase("converge", [1]),
  })),
  ...["replace-member.md", "error-codes.md"].map((page) => ({
    page,
    pattern: '"**::${NAME_PREFIX}member-$N-install"',
    intended: phase("install", [1]),
  })),
  {
    page: "certificates.md",
    pattern: '"**:PrivateKey::$CLUSTER-deploy-key"',
    intended: (cluster) => [`PrivateKey ${cluster}-deploy-key`],
  },
  {
    page: "certificates.md",
    pattern: '"**:PrivateKey::$CONTROLLER-host-key"',
    intended: (_, prefix) => [`PrivateKey ${prefix}controller-1-host-key`],
  },
  {
    page: "replace-member.md",
    pattern: '"**:Instance::${NAME_PREFIX}controller-*"',
    intended: (_, prefix) => ALL.map((index) => `Instance ${prefix}controller-${index}`),
  },
  ...Object.entries({ FIRST_N: 1, SECOND_N: 3 }).map(([variable, index]) => ({
    page: "replace-member.md",
    pattern: `"**::\${NAME_PREFIX}member-$${variable}-converge"`,
    intended: phase("converge", [index]),
    controllerCount: 5,
  })),
  {
    page: "restore.md",
    pattern: '"**::${NAME_PREFIX}member-*-converge"',
    intended: phase("converge", ALL),
  },
  {
    page: "restore.md",
    pattern: '"**::$CLUSTER-membership"',
    intended: (cluster) => [`Command ${cluster}-membership`],
  },
];
// biome-ignore-end lint/suspicious/noTemplateCurlyInString: See above.

/** The pages name this pattern only to warn of it. */
const EVERYTHING = "'**'";

/** One use of a pattern, with the assignments that a reader has typed before it. */
interface Use {
  readonly page: string;
  readonly pattern: string;
  readonly assignments: readonly string[];
}

/** What a reader with the default cluster fills in. */
const VALUES = { N: "1", FIRST_N: "1", SECOND_N: "3", CONTROLLER: "controller-1" };

const assignmentsIn = (block: string) =>
  filledIn(block, VALUES)
    .match(/^ *\w+=[\w.-]*$/gm)
    ?.map((line) => line.trim()) ?? [];

/** A command in the text of a page, and every command of member-down.md, uses the variables from that page's "Find the member". */
const OF_MEMBER = assignmentsIn(manualBlock("select-member"));

/** The argument of a flag that takes URNs. In a sentence about the flag, the next word has none of these characters. */
const FLAG = /--(?:replace|target|target-replace|exclude)[ =]+('[^']*'|"[^"]*"|[^\s`]*(?:[*$]|::)[^\s`]*)/g;

function usesIn(page: string, text: string): Use[] {
  return text.split(/^ *```.*$/m).flatMap((part, index) => {
    const isBlock = index % 2 === 1;
    const assignments = isBlock && page !== "member-down.md" ? assignmentsIn(part) : OF_MEMBER;
    const matches = [...part.replace(/\\\n/g, " ").matchAll(FLAG)];
    return matches.map(([, pattern = ""]) => ({ page, pattern, assignments }));
  });
}

const USES = FILES.filter((file) => /^(README|(docs|examples)\/.*)\.md$/.test(file))
  .flatMap((file) => usesIn(file.replace("docs/operate/", ""), read(file)))
  .filter(({ pattern }) => pattern !== EVERYTHING);

const prefixOf = ({ namePrefix }: Cluster) => namePrefix && `${namePrefix}-`;

/** Changes the values of a block's variables as the pages say. The default cluster needs no change. */
function adapted(assignments: readonly string[], cluster: Cluster): readonly string[] {
  if (cluster === DEFAULT) return assignments;
  return assignments.map((line) =>
    line
      .replace(/^CLUSTER=.*/, `CLUSTER=${cluster.name}`)
      .replace(/^NAME_PREFIX=.*/, `NAME_PREFIX=${prefixOf(cluster)}`)
      .replace(/^CONTROLLER=/, `CONTROLLER=${prefixOf(cluster)}`),
  );
}

/** Runs commands in a new shell, in which a variable that is not set is an error. */
function inShell(lines: readonly string[], input = ""): string {
  const options = { input, encoding: "utf8", env: { PATH: process.env.PATH } } as const;
  return execFileSync("bash", ["--norc", "-euc", lines.join("\n")], options);
}

/**
 * The rule of `UrnTargets` in Pulumi's pkg/resource/deploy/deployment.go: `**` matches any text, `*` any text without a
 * colon, and the pattern must match the whole URN.
 */
function matcherOf(glob: string): RegExp {
  const quote = (text: string) => text.replace(/[\\.+?()|[\]{}^$]/g, "\\$&");
  const segments = glob.split("**").map((segment) => segment.split("*").map(quote).join("[^:]*"));
  return new RegExp(`^${segments.join(".*")}$`);
}

const stacks = new Map<string, string[]>();

/** The URNs of a stack with these clusters. */
async function urnsOf(clusters: readonly Cluster[], controllerCount = 3): Promise<string[]> {
  const key = JSON.stringify([clusters, controllerCount]);
  if (!stacks.has(key)) {
    await graphOf(() =>
      clusters.map(
        ({ name, namePrefix }) => new EtcdCluster(name, { ...REQUIRED, namePrefix, controllerCount }),
      ),
    );
    stacks.set(key, [...(pulumi.runtime.getMonitor() as unknown as MockMonitor).resources.keys()]);
  }
  return stacks.get(key) ?? [];
}

function typeAndName(urn: string): string {
  const { type, name } = parseUrn(urn);
  return `${type.split(":").at(-1)} ${name}`;
}

test("every pattern in the manual has an expectation here, and every expectation is of a pattern in the manual", () => {
  const listed = (all: readonly (Use | Expectation)[]) =>
    [...new Set(all.map(({ page, pattern }) => `${page}: ${pattern}`))].sort();
  expect(listed(USES)).toEqual(listed(EXPECTATIONS));
});

test.each([
  ["`pulumi up --replace '**::a'`", ["'**::a'"]],
  [
    '```sh\npulumi up --target-replace "$A" --exclude=**::b \\\n  --target \\\n  $C\n```',
    ['"$A"', "**::b", "$C"],
  ],
  ["`--target urn:pulumi:dev::p::t::n`", ["urn:pulumi:dev::p::t::n"]],
  ["`--target` or --exclude keeps it, and so do --exclude-protected and --target-tags=$A", []],
])("the search for patterns reads %j", (text, patterns) => {
  expect(usesIn("page.md", text).map(({ pattern }) => pattern)).toEqual(patterns);
});

describe.each([
  ["the default stack", [DEFAULT], DEFAULT],
  ["a stack with two clusters, for the one with the default names", [DEFAULT, SECOND], DEFAULT],
  ["a stack with two clusters, for the one with another name and a namePrefix", [DEFAULT, SECOND], SECOND],
])("in %s", (_, clusters, cluster) => {
  test.each(USES)("$pattern in $page matches exactly the intended resources", async (use) => {
    const expectation = EXPECTATIONS.find(
      ({ page, pattern }) => page === use.page && pattern === use.pattern,
    );
    const glob = inShell([...adapted(use.assignments, cluster), `printf %s ${use.pattern}`]);
    // The mocks' URNs have only the nearest parent's type, so they cannot show what a pattern with a parent matches.
    expect(glob).toMatch(/^\*\*(:\w+)?::[^:]+$/);
    const urns = await urnsOf(clusters, expectation?.controllerCount);
    const matched = urns.filter((urn) => matcherOf(glob).test(urn)).map(typeAndName);
    expect(matched.sort()).toEqual(expectation?.intended(cluster.name, prefixOf(cluster)));
  });

  needs("jq").test("the steps for a bastion print only this cluster's deploy key", async () => {
    const block = manualBlock("print-deploy-key");
    const resources = (await urnsOf(clusters)).map((urn) => ({
      urn,
      outputs: { publicKeyOpenssh: typeAndName(urn) },
    }));
    const filter = /\| (jq .*)/.exec(block)?.[1] ?? "false";
    const script = [...adapted(assignmentsIn(block), cluster), filter];
    expect(inShell(script, JSON.stringify({ deployment: { resources } }))).toBe(
      `PrivateKey ${cluster.name}-deploy-key\n`,
    );
  });
});

test("no command in the manual names a VM, a disk, a network or an account without a variable for the prefix", () => {
  const fixedName =
    /(?<=[ ="'^:])(controller-[\d$]|controller(?= )|etcd-(controller|ssh)@|kubernetes-the-hard-way)|--subnet="?kubernetes/;
  const commands = FILES.filter((file) => file.startsWith("docs/operate/")).flatMap((file) =>
    read(file)
      .split(/^ *```/m)
      .filter((part) => part.startsWith("sh\n"))
      .flatMap((block) => block.split("\n"))
      .filter((line) => /\b(gcloud|pulumi) /.test(line))
      .map((line) => `${file}: ${line}`),
  );
  expect(commands).not.toEqual([]);
  expect(commands.filter((command) => fixedName.test(command))).toEqual([]);
});

test("the lab's tests, which run a block without a shell, give its commands the same values as a shell does", () => {
  const blocks = [
    manualBlock("replace-deploy-key"),
    manualBlock("replace-host-key"),
    manualBlock("reinstall-certificates"),
    manualBlock("up-after-restore"),
  ].map((block) => filledIn(block, VALUES));
  for (const block of blocks) {
    const fakes = ["source() { :; }", "gcloud() { echo zone; }", 'pulumi() { echo pulumi "$@" >&3; }'];
    const typed = inShell(["exec 3>&1 >/dev/null", "PROJECT=project", ...fakes, block]);
    const inLab = commandsOf(block).filter((command) => command.startsWith("pulumi "));
    expect(inLab.map(wordsOf)).toEqual(
      typed
        .trim()
        .split("\n")
        .map((line) => line.split(" ")),
    );
  }
});
