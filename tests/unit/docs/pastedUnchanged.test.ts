import { spawnSync } from "node:child_process";
import { BLOCKS, type Block, filledIn } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";
import { read } from "../repository.ts";

// Under stress, people paste a block without reading the text around it. It must then do the right thing, or nothing.

const SHELL_BLOCKS = BLOCKS.filter(({ language, text }) => language === "sh" && !/^npm run lab /m.test(text));

/** The commands that stop, move, replace or delete something. */
const DISRUPTIVE = [
  /\bpulumi (up|destroy|config (set|rm)|stack (rm|import|change-secrets-provider))\b/,
  /\bgcloud .* (update|delete|destroy|reset|stop|rm|cp|disks create)\b/,
  /\betcd-on-gce (restore(?!.* --dry-run)|defrag|reboot)\b/,
  /\b(mv|rm|member remove|systemctl (stop|restart|disable))\b/,
];

/** What an example looks like when it stands in a command in place of the reader's own value. */
const EXAMPLES = [
  /\b(controller|member)-\d/,
  /gs:\/\/\w\S*/,
  /(?<=etcd-on-gce restore .*)( latest|\.db)\b/,
  /--zone[ =]\w\S*/,
  /\bssh \w\S*/,
  /\S*example\.com/,
  /etcd-on-gce:[\w.-]+ [\w'].*?(?= &&|$)/m,
  /\bdestroy --stack \w+/,
];

/** The fixed values that are right for every reader of a page, or of the block with this name. */
const RIGHT_FOR_EVERYONE: Readonly<Record<string, readonly string[]>> = {
  // No data has survived, so the newest backup is the best source. Elsewhere on its page, that backup may be the wrong one.
  "restore-latest": ["latest"],
  // The page has just created this cluster, and rehearses on it before it has clients.
  "production.md": ["latest", "controller-1"],
  // The tutorial has just created this stack.
  "first-cluster.md": ["destroy --stack dev"],
  // These describe a new stack, which has nothing to lose.
  "disasters.md": [
    "STACK=prod2",
    "NEW_REGION=us-central1",
    "etcd-on-gce:subnetCidr 10.241.0.0/24",
    "etcd-on-gce:apiServerSourceRanges 10.241.0.32/28",
  ],
  // The purpose of each of these blocks is to set this value.
  "replace-member.md": ["etcd-on-gce:deletionProtection false"],
  "start-over": ["etcd-on-gce:deletionProtection true", "etcd-on-gce:alerts true"],
  "networks-and-ssh.md": ["etcd-on-gce:sshReach bastion"],
  "export-ssh-access": ["etcd-on-gce:exportSshAccess true"],
  // The example is for dev, where nothing is lost if its blocks are pasted unread.
  "examples/control-plane/README.md": ["STACK=dev"],
};

/** The names in the stacks that we ship, and the release that they run. */
const SHIPPED = /^(CLUSTER=etcd|NAME_PREFIX=|RELEASE=.+)$/;
const CONSTANT = /^\w+=[^\s(]*$/gm;

const nameOf = (assignment: string) => assignment.replace(/=.*/, "");

/** For each variable that a block uses, the last constant that its page has given it by then. */
function assignmentsFor(block: Block): string[] {
  const soFar = SHELL_BLOCKS.slice(0, SHELL_BLOCKS.indexOf(block) + 1)
    .filter(({ page }) => page === block.page)
    .flatMap(({ text }) => text.match(CONSTANT) ?? []);
  return [...new Map(soFar.map((line) => [nameOf(line), line]))]
    .filter(([name, line]) => new RegExp(`\\$\\{?${name}\\b`).test(block.text) && !SHIPPED.test(line))
    .map(([, line]) => line);
}

test("no block that stops, moves, replaces or deletes something has a default for the reader's own value", () => {
  const disruptive = SHELL_BLOCKS.filter(({ text }) => DISRUPTIVE.some((command) => command.test(text)));
  expect(disruptive).not.toEqual([]);
  const defaults = disruptive.flatMap((block) => {
    const commands = block.text.replace(CONSTANT, "");
    const allowed = [block.page.replace("docs/operate/", ""), block.name ?? ""].flatMap(
      (key) => RIGHT_FOR_EVERYONE[key] ?? [],
    );
    return [
      ...assignmentsFor(block).filter((line) => !line.endsWith("=")),
      ...EXAMPLES.flatMap((example) => commands.match(new RegExp(example, "gm")) ?? []),
    ]
      .filter((value) => !allowed.includes(value.trim()))
      .map((value) => `${block.page}: ${value}`);
  });
  expect(defaults).toEqual([]);
});

const WITH_BLANKS = SHELL_BLOCKS.map((block) => ({
  ...block,
  assignments: assignmentsFor(block),
  blanks: assignmentsFor(block).filter((line) => line.endsWith("=")),
})).filter(({ blanks }) => blanks.length > 0);

/** A script ends at a variable that is not set, but an interactive shell goes on with the next line. */
const INTERACTIVE_SHELLS = [
  ["bash", ["--norc", "--noediting", "+m", "-i"], test],
  ["zsh", ["-f", "+m", "+Z", "-i", "-s"], needs("zsh").test],
] as const;

for (const [shell, flags, test] of INTERACTIVE_SHELLS) {
  /** The shell cannot write to files and has no programs on its PATH, so it reports each one that the text tries to run. */
  function paste(text: string): string {
    const input = `PATH=/nowhere\nsource() { :; }\nset -r\n${text}`;
    // Detached, the shell cannot take over the terminal in which the tests run.
    const options = { input, detached: true, env: { PATH: process.env.PATH, HOME: "/nowhere" } };
    return String(spawnSync(shell, flags, options).stderr);
  }

  test.each(WITH_BLANKS)(
    `in ${shell}, a block of $page runs no program until $blanks are filled in`,
    ({ text, assignments, blanks }) => {
      // restore.md has its reader paste REVISION from the output of another block.
      const typed = ["REVISION=1", ...assignments, text].join("\n");
      const values = Object.fromEntries(blanks.map((line) => [nameOf(line), "1"]));
      for (const name of Object.keys(values)) {
        const errors = paste(filledIn(typed, { ...values, [name]: "" }));
        expect(errors).toMatch(new RegExp(`\\b${name}: parameter (null or )?not set`));
        expect(errors).not.toContain("command not found");
      }
      expect(paste(filledIn(typed, values))).toContain("command not found");
    },
  );
}

const stacksIn = (text: string) => [...new Set(text.match(/(?<=--stack |source Pulumi\.)[a-z]\w*/g))];

test("the blocks of a page stay on one stack", () => {
  const mixed = [...new Set(SHELL_BLOCKS.map(({ page }) => page))].filter((page) => {
    // The README offers a development cluster and a production one, each in a single block.
    const blocks = SHELL_BLOCKS.filter((block) => block.page === page && block.name !== "plain-pulumi").map(
      ({ text }) => text,
    );
    // The workflows deploy both stacks, so their setup has a command for each.
    return stacksIn(blocks.join("").replace(/^.* init .* --github .*$/gm, "")).length > 1;
  });
  expect(mixed).toEqual([]);
});

test("the pages for emergencies, and the repairs that the incident guide links to, name only prod", () => {
  const listed = /^## Emergencies$.*?^## /ms.exec(read("docs/README.md"))?.[0] ?? "";
  expect(listed).toContain("incidents.md");
  const pages = new Set((listed + read("docs/operate/incidents.md")).match(/[\w-]+\.md(?=[#)])/g));
  const others = [...pages].filter((page) =>
    stacksIn(read(`docs/operate/${page}`)).some((stack) => stack !== "prod"),
  );
  expect(others).toEqual([]);
});
