import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { apisFor } from "../../../cli/preflight/project.ts";
import { requireValidSettings } from "../../../cli/preflight/stackFile.ts";
import { CONTRACT_OUTPUTS } from "../../../core/contract/outputs.ts";
import { SETTING_NAMES } from "../../../core/settings/index.ts";
import { GENERATED } from "../../../scripts/generate.ts";
import { updatedText } from "../../../scripts/generatedParts.ts";
import { manualBlock } from "../../manual/blocks.ts";
import { EXAMPLES } from "../../manual/examples.ts";
import { needs } from "../../needs.ts";
import { shippedSettings } from "../../stacks/index.ts";
import { FILES, ROOT, read } from "../repository.ts";
import { anchorsOf, sectionOf } from "./pages.ts";

// The API reports are generated code listings. What looks like a link in them is a string literal.
const PAGES = FILES.filter((file) => file.endsWith(".md") && !file.endsWith(".api.md"));

/** Returns the distinct matches of a pattern's first group in a page. */
function named(page: string, pattern: RegExp): string[] {
  return [...new Set([...read(page).matchAll(pattern)].map((match) => match[1] as string))];
}

/** The names in the first cells of a table between two marks. */
function rowsBetween(text: string, mark: string): string[] {
  const table = text.split(`<!-- ${mark}:begin -->`)[1]?.split(`<!-- ${mark}:end -->`)[0] ?? "";
  return [...table.matchAll(/^\| `(\w+)` \|/gm)].map((match) => match[1] as string);
}

const onLinux = needs("Linux");
let labHelp: string | undefined;

function labCommands(): string[] {
  labHelp ??= execFileSync(join(ROOT, "lab/bin/lab"), ["help"], { encoding: "utf8" });
  return [...labHelp.matchAll(/^ {2}([\w-]+) /gm)].map((match) => match[1] as string);
}

test.each([...GENERATED, ...EXAMPLES])("$file is what `npm run generate` makes", async (part) => {
  expect(read(part.file)).toBe(await updatedText(part));
});

test("every output of the contract is documented", () => {
  const documented = rowsBetween(read("docs/operate/control-plane.md"), "outputs");
  expect(documented).toEqual(expect.arrayContaining([...CONTRACT_OUTPUTS]));
});

test("each of the README's figures stands in the section that it links to", () => {
  const numbersIn = (text: string): string[] => text.match(/\d+(\.\d+)?/g) ?? [];
  const figures = sectionOf("README.md", "figures");
  const rows = [...figures.matchAll(/^\| \[.*?\]\((.*?)#(.*?)\)(.*)$/gm)];
  expect(figures.match(/^\| /gm)).toHaveLength(rows.length + 1);
  for (const [, page = "", anchor = "", figure = ""] of rows)
    expect(numbersIn(sectionOf(page, anchor))).toEqual(expect.arrayContaining(numbersIn(figure)));
});

test("the README's development cluster enables the APIs that `init` would, except the one for buckets", () => {
  const needed = apisFor(requireValidSettings(shippedSettings("dev")));
  expect(manualBlock("plain-pulumi").match(/\S+\.googleapis\.com/g)).toEqual(
    needed.filter((api) => !api.startsWith("storage.")),
  );
});

describe.each(PAGES)("%s", (page) => {
  test("links to files and headings that exist", () => {
    const links = named(page, /\]\(([^)\s]+)\)/g).filter((link) => !/^[a-z]+:/.test(link));
    const broken = links.filter((link) => {
      const [path = "", anchor] = link.split("#");
      const target = path === "" ? page : relative(ROOT, join(ROOT, dirname(page), path));
      if (!existsSync(join(ROOT, target))) return true;
      if (anchor === undefined) return false;
      return !anchorsOf(target).includes(anchor);
    });
    expect(broken).toEqual([]);
  });

  test("names npm scripts that exist", () => {
    const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
    const unknown = named(page, /npm run (?:--silent )?([\w:-]+)/g).filter((name) => !(name in scripts));
    expect(unknown).toEqual([]);
  });

  onLinux.test("names commands of the lab that exist", () => {
    const unknown = named(page, /(?:npm run lab -- |lab\/bin\/lab |`lab )([a-z-]+)/g).filter(
      (name) => name !== "help" && !labCommands().includes(name),
    );
    expect(unknown).toEqual([]);
  });

  test("names settings that exist", () => {
    const unknown = named(page, /etcd-on-gce:(?!index:)(\w+)/g).filter(
      (name) => !SETTING_NAMES.includes(name),
    );
    // The general form: `etcd-on-gce:NAME`.
    expect(unknown.filter((name) => name !== "NAME")).toEqual([]);
  });
});
