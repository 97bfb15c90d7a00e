import { posix } from "node:path";
import { parse } from "yaml";
import { ourFiles, PROGRAM_FILES, usersFiles } from "../../../scripts/newRepository/files.ts";
import { stepsAddedTo, stepsSince, withoutDeadLinks } from "../../../scripts/newRepository/manual.ts";
import { webAddressOf } from "../../../scripts/newRepository/origin.ts";
import { FILES, read } from "../repository.ts";

const GENERATED = { ...usersFiles(), ...PROGRAM_FILES, ...ourFiles() };
const PATHS = Object.keys(GENERATED);
const exists = (path: string) => PATHS.some((one) => one === path || one.startsWith(`${path}/`));
const matches = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map((match) => String(match[1]));
const generated = (pattern: RegExp) => Object.entries(GENERATED).filter(([path]) => pattern.test(path));

test("every link leads to a file of the repository", () => {
  const dead = generated(/\.md$/).flatMap(([page, text]) =>
    matches(text, /\]\((?!\w+:)([^)#\s]+)[^)\s]*\)/g)
      .filter((link) => !exists(posix.join(posix.dirname(page), link)))
      .map((link) => `${page}: ${link}`),
  );
  expect(dead).toEqual([]);
});

test("the workflows use only scripts that are copied, and none of this repository's npm scripts or sources", () => {
  const text = generated(/^\.github\//)
    .map(([, content]) => content)
    .join("\n");
  const scripts = new Set(matches(text, /([\w-]+\.sh)\b/g).map((name) => `.github/scripts/${name}`));
  expect([...scripts].sort()).toEqual(PATHS.filter((path) => path.endsWith(".sh")).sort());
  expect(text).not.toMatch(/npm (run|test)|\bnode \S+\.ts\b|\blab\/|test\.yml/);
});

test("the tool, the program and the workflows name only pages that are copied, and none of our npm scripts", () => {
  const sources = FILES.filter((file) => /^(cli|client|components|core|remote)\/.*\.(ts|py|sh)$/.test(file));
  const code = sources.map((file) => read(file).replace(/^ *(\/\/|\/?\*|#).*|"""[\s\S]*?"""/gm, ""));
  const text = [...code, ...generated(/^(\.github|Pulumi|index)/).map(([, content]) => content)].join("\n");
  const pages = matches(text, /\b(docs\/[\w/.-]+\.md)/g);
  expect(pages.length).toBeGreaterThan(100);
  expect(pages.filter((page) => !exists(page))).toEqual([]);
  expect(matches(text, /npm run (\w+)/g)).toEqual([]);
});

test("the manual's commands use no npm script but the one that generates the repository", () => {
  const blocks = generated(/\.md$/).flatMap(([, text]) => matches(text, /^ *```sh\n([\s\S]*?)^ *```/gm));
  expect(new Set(matches(blocks.join("\n"), /npm run ([\w:]+)/g))).toEqual(new Set(["new"]));
});

test("the project keeps its name, needs no compiler, and declares no defaults", () => {
  expect(parse(String(GENERATED["Pulumi.yaml"]))).toEqual({
    ...parse(read("Pulumi.yaml")),
    name: "etcd-on-gce",
    main: "index.ts",
    runtime: { name: "nodejs", options: { typescript: false } },
    config: undefined,
  });
});

test("the program declares the same cluster as index.ts, and exports it in an object that a team can add to", () => {
  const [cluster = "none"] = /new EtcdCluster.*(?=\.outputs)/.exec(read("index.ts")) ?? [];
  expect(GENERATED["index.ts"]).toContain(`const cluster = ${cluster};`);
  expect(GENERATED["index.ts"]).toMatch(
    /^export default \{\n +\.\.\.cluster\.outputs\(\),\n +\/\/ Add your own/m,
  );
});

test("only a link to a file that is not copied leads to the project, or becomes plain text", () => {
  const markdown = [
    "[a](a.md#part), [`b[0]`](../develop/b.md#part), [policy](../../policy), [here](#here), [web](https://example.com)",
    "`list[0](x)`",
    "```js\nlist[0](x);\n```",
  ].join("\n");
  const withUrl = (url: string) =>
    withoutDeadLinks("manual/x/page.md", markdown, ["manual/x/a.md", "policy/index.js"], url);
  expect([withUrl(""), withUrl("https://example.com/etcd")]).toEqual([
    markdown.replace("[`b[0]`](../develop/b.md#part)", "`b[0]`"),
    markdown.replace("../develop/b.md", "https://example.com/etcd/blob/main/manual/develop/b.md"),
  ]);
});

test.each([
  ["https://you:token@github.com/us/etcd-on-gce.git", "https://github.com/us/etcd-on-gce"],
  ["https://token@git.example.com:8443/us/etcd/?token=1", "https://git.example.com:8443/us/etcd"],
  ["git@github.com:us/etcd.git", "https://github.com/us/etcd"],
  ["ssh://git@example.com:2222/us/etcd", "https://example.com/us/etcd"],
  ["ssh://git@ssh.github.com:443/us/etcd.git", "https://github.com/us/etcd"],
  ["git@github-work:us/etcd.git", ""],
  ["/home/you/etcd-on-gce", ""],
  ["file:///home/you/etcd-on-gce", ""],
  ["https://example.com/a)b", ""],
  ["", ""],
])("the remote %j is recorded as %j", (remote, address) => {
  expect(webAddressOf(remote)).toBe(address);
});

test("no job needs an executable bit, which Git drops under WSL", () => {
  const calls = generated(/^\.github\//).flatMap(([, text]) =>
    matches(text, /^(?! *#).*?(\S+) (?:\.github\/scripts|"\$\(dirname "\$0"\))\/\S+\.sh/gm),
  );
  expect(new Set(calls)).toEqual(new Set(["bash"]));
});

test("a step is not new because it has gained a link", () => {
  const page = "## 0.9.0\n\n- See [the example](https://example.com).\n- New.\n";
  expect(stepsAddedTo("0.9.0", page, "- See the example.\n")).toEqual(["## 0.9.0\n\n- New."]);
});

test("the upgrade steps are those of later versions, the oldest first", () => {
  const page = "# Steps\n\n## 0.10.0\n\n- c\n\n## 0.9.0\n\n- b\n\n### More\n\n## 0.8.0\n\n- a\n";
  expect(stepsSince("0.8.0", page)).toEqual(["## 0.9.0\n\n- b\n\n### More", "## 0.10.0\n\n- c"]);
  expect(stepsSince("0.10.0", page)).toEqual([]);
});
