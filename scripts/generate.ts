import { Document, visit } from "yaml";
import { KNOWN_VERSIONS } from "../core/etcd/releases.ts";
import { floorsInPython } from "../core/etcd/upgrades.ts";
import { EFFECTS } from "../core/settings/effects.ts";
import { SETTING_GROUPS, SETTINGS } from "../core/settings/index.ts";
import type { Setting } from "../core/settings/kinds.ts";
import { OUTPUT_RULES } from "../core/settings/outputRules.ts";
import { type GeneratedPart, htmlMarks, updateFiles } from "./generatedParts.ts";
import { RECOMMENDED_RELEASES } from "./recommendedReleases.ts";
import { ROLE_TABLES } from "./roleTables.ts";
import { renderDefects, versionsTable } from "./versionsTable.ts";

type Row = readonly [name: string, setting: Setting];

const TABLE = Object.entries(SETTINGS as Record<string, Setting>);
const LONG_EFFECT_CHARS = 80;

/** The parts of files that are generated from the tables in core/ and cli/. */
export const GENERATED: readonly GeneratedPart[] = [
  { file: "Pulumi.yaml", marks: ["\nconfig:\n", ""], render: renderConfig },
  { file: "docs/operate/settings.md", marks: htmlMarks("settings"), render: renderTables },
  { file: "docs/operate/settings.md", marks: htmlMarks("output-rules"), render: renderOutputRules },
  versionsTable(KNOWN_VERSIONS),
  { file: "docs/operate/upgrade.md", marks: htmlMarks("defects"), render: renderDefects },
  { file: "remote/cluster/versions.py", marks: ["# minors:begin", "# minors:end"], render: floorsInPython },
  ...RECOMMENDED_RELEASES,
  ...ROLE_TABLES,
];

/**
 * Renders the `config` section of Pulumi.yaml. It declares no types, because Pulumi would check them before the
 * program runs, reporting one error at a time and no fix. Its keys have no namespace, so that renaming the project
 * needs no change here. `sshReach` is left out, because the program has to know whether a stack has set it.
 */
function renderConfig(): string {
  const blocks = TABLE.filter(([name]) => name !== "sshReach").map(
    ([name, { default: value, description }]) => [name, { default: value, description }],
  );
  const yaml = new Document(Object.fromEntries(blocks));
  visit(yaml, {
    Collection: (_key, node, path) => {
      node.flow = path.length > 4;
    },
  });
  const text = yaml.toString({ lineWidth: 0, flowCollectionPadding: false, defaultKeyType: "PLAIN" });
  return text.replace(/^(?=.)/gm, "  ");
}

function renderTables(): string {
  const head = [
    "| setting | default | description | changing it on a running cluster |",
    "|---|---|---|---|",
  ];
  const tables = Object.entries(SETTING_GROUPS).map(([title, settings]) =>
    [`### ${title}`, "", ...head, ...Object.entries(settings).map(renderRow)].join("\n"),
  );
  return tables.join("\n\n");
}

/** A long effect is written out once in each table. Later rows refer to the first setting that has it. */
function renderRow(
  [name, { default: value, description, effect }]: Row,
  index: number,
  rows: readonly Row[],
): string {
  const shown = value === "" ? "none" : `\`${typeof value === "string" ? value : JSON.stringify(value)}\``;
  const [earlier] = rows.slice(0, index).find(([, setting]) => setting.effect === effect) ?? [];
  const text =
    earlier && EFFECTS[effect].length > LONG_EFFECT_CHARS ? `as for \`${earlier}\`` : EFFECTS[effect];
  return `| \`${name}\` | ${shown} | ${description} | ${text} |`;
}

function renderOutputRules(): string {
  const rows = Object.entries(OUTPUT_RULES).map(([rule, text]) => {
    const names = TABLE.filter(([, { output }]) => output === rule).map(([name]) => `\`${name}\``);
    return `| ${names.join(", ")} | ${text} |`;
  });
  return ["| settings | rule |", "|---|---|", ...rows].join("\n");
}

if (import.meta.main) void updateFiles(GENERATED);
