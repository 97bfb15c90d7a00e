// The text files of a team's repository, which are all derived from this repository's own.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { LIST_FILE, renderStackList, type StackList } from "../../cli/workflows/stackList.ts";
import { renderUpWorkflow, UP_WORKFLOW } from "../../cli/workflows/upWorkflow.ts";
import { withoutDeadLinks } from "./manual.ts";

export const ROOT = join(import.meta.dirname, "../..");

/** The contents of files, by their paths in the team's repository. */
export type Files = Readonly<Record<string, string>>;

const OUR_WORKFLOWS = [
  ".github/actions/pulumi/action.yml",
  ".github/workflows/nightly.yml",
  ".github/workflows/preview.yml",
  ".github/workflows/up-stack.yml",
];
const PLACEHOLDER_URL = "https://github.com/OWNER/etcd-on-gce";
/** In .gitignore and .gitattributes, this line ends the part that a team needs too. */
const ONLY_HERE = "\n# `npm run new` leaves out the rest.\n";

const PROGRAM = `import { EtcdCluster, stackSettings } from "etcd-on-gce";

// The stack's settings come from Pulumi.STACK.yaml: docs/operate/settings.md.
const cluster = new EtcdCluster("etcd", stackSettings());

export default {
  ...cluster.outputs(),
  // Add your own stack outputs here. Pulumi refuses a named export beside this one.
};
`;

const TSCONFIG = `// Node.js runs index.ts as it is, so this file is only for editors.
{
  "compilerOptions": {
    "target": "esnext",
    "module": "nodenext",
    "allowImportingTsExtensions": true,
    "erasableSyntaxOnly": true,
    "verbatimModuleSyntax": true,
    "types": ["node"],
    "strict": true,
    "skipLibCheck": true,
    "noEmit": true
  }
}
`;

/**
 * Only a new repository gets these files, which then belong to the team. Beside an existing index.js, they would look
 * like the program without being run.
 */
export const PROGRAM_FILES: Files = { "index.ts": PROGRAM, "tsconfig.json": TSCONFIG };

const POLICY_PACK = `const { PolicyPack } = require("@pulumi/policy");
const { policies } = require("etcd-on-gce/dist/policy/policies");

new PolicyPack("etcd-on-gce", { policies });
`;

export const CONTROL_PLANE = "examples/control-plane";

const CONTROL_PLANE_PROGRAM = `// An upgrade rewrites this file. The settings are in Pulumi.STACK.yaml: see README.md.
module.exports = require("etcd-on-gce/dist/${CONTROL_PLANE}").default;
`;

const readme = (url: string): string => `# etcd

This repository deploys etcd clusters on Google Compute Engine, with Pulumi and ${url ? `[etcd-on-gce](${url})` : "etcd-on-gce"}. Each \`Pulumi.STACK.yaml\` has the settings of one cluster.

**If a cluster is down, full or has lost data, go to the [incident guide](docs/operate/incidents.md).**

To check a cluster that has been deployed:

\`\`\`sh
npm ci &&
  npx --no etcd-on-gce status --stack prod
\`\`\`

| To | Read |
|---|---|
| Create a cluster | [For production](docs/operate/production.md#2-prepare-the-stack), or [for development](docs/operate/first-cluster.md#3-log-in-to-google-cloud) |
| Change a cluster | [Settings](docs/operate/settings.md), and [the workflows](docs/operate/github-actions.md#review-and-deploy-with-github-actions) |
| Connect Kubernetes | [Connect a control plane](docs/operate/control-plane.md) |
| Move to a newer etcd-on-gce | [Upgrade this program](docs/operate/upgrade.md#upgrade-this-program), which also says which files an upgrade overwrites |
| Do anything else | [The manual](docs/README.md) |
`;

/** What a team's files depend on, besides this version. */
export interface Team {
  readonly stacks: StackList;
  /** The web address of the project that the repository was first generated from, or an empty string. */
  readonly url: string;
}

const NEW_TEAM: Team = { stacks: [], url: "" };

/** The files that belong to the team once they have been written. An upgrade never changes them. */
export function usersFiles({ stacks, url }: Team = NEW_TEAM): Files {
  return {
    // In a fork, the stack files at the root name real projects. The tests keep copies of the shipped ones.
    ...copies(["Pulumi.dev.yaml", "Pulumi.prod.yaml"], (name) => read(`tests/stacks/${name}`)),
    [LIST_FILE]: renderStackList(stacks),
    ".gitignore": teamsPartOf(".gitignore"),
    "Pulumi.yaml": projectFile(),
    "README.md": readme(url),
  };
}

/** The files that every upgrade rewrites. */
export function ourFiles({ stacks, url }: Team = NEW_TEAM): Files {
  const tools = {
    ...copies([...OUR_WORKFLOWS, ...scriptsUsedBy(OUR_WORKFLOWS)], withInstalledPackage),
    [UP_WORKFLOW]: renderUpWorkflow(stacks),
    ".gitattributes": teamsPartOf(".gitattributes"),
    ...controlPlaneFiles(),
    "policy/PulumiPolicy.yaml": read("policy/PulumiPolicy.yaml"),
    "policy/index.js": POLICY_PACK,
    "policy/package.json": read("policy/package.json").replace('  "type": "module",\n', ""),
  };
  const pages = [
    "UPGRADING.md",
    "docs/README.md",
    ...filesIn("docs/operate", ".md"),
    `${CONTROL_PLANE}/README.md`,
  ];
  const copied = [...pages, ...Object.keys(tools), LIST_FILE];
  const withUrl = (text: string) => (url ? text.replaceAll(PLACEHOLDER_URL, url) : text);
  return { ...tools, ...copies(pages, (page) => withoutDeadLinks(page, withUrl(read(page)), copied, url)) };
}

export function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}

function copies(paths: readonly string[], contentOf: (path: string) => string): Files {
  return Object.fromEntries(paths.map((path) => [path, contentOf(path)]));
}

function filesIn(folder: string, extension: string): string[] {
  const names = readdirSync(join(ROOT, folder)).filter((name) => name.endsWith(extension));
  return names.sort().map((name) => `${folder}/${name}`);
}

/** The scripts that these files name, and those that the scripts name in turn. */
function scriptsUsedBy(callers: readonly string[], left = filesIn(".github/scripts", ".sh")): string[] {
  const text = callers.map(read).join("\n");
  const used = left.filter((script) => text.includes(script.replace(".github/scripts/", "")));
  const unused = left.filter((script) => !used.includes(script));
  return used.length === 0 ? [] : [...used, ...scriptsUsedBy(used, unused)];
}

/** Here the workflows run a few programs from their sources. A team has only the compiled package. */
function withInstalledPackage(path: string): string {
  return read(path).replace(/node (scripts\/\S+)\.ts/g, "node node_modules/etcd-on-gce/dist/$1.js");
}

/** The example control plane is a second Pulumi project, at the same path as in a fork, so one page serves both. */
function controlPlaneFiles(): Files {
  const project = `${CONTROL_PLANE}/Pulumi.yaml`;
  return {
    [project]: read(project).replace("main: index.ts", "main: index.js"),
    [`${CONTROL_PLANE}/index.js`]: CONTROL_PLANE_PROGRAM,
    // Without this file, the repository's own `type` would decide how index.js is loaded, and that differs among teams.
    [`${CONTROL_PLANE}/package.json`]: '{ "private": true, "type": "commonjs" }\n',
  };
}

function teamsPartOf(path: string): string {
  return String(read(path).split(ONLY_HERE)[0]);
}

/** The project declares no `config`, which would freeze today's defaults, and refuse every run once a setting is removed. */
function projectFile(): string {
  const { config: _, ...project } = parse(read("Pulumi.yaml"));
  // Our `nodeargs` name a file that only a checkout has.
  const runtime = { name: "nodejs", options: { typescript: false } };
  return stringify({ ...project, runtime }, { lineWidth: 0 });
}
