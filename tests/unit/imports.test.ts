import { dirname, join, normalize } from "node:path";
import * as ts from "typescript";
import { FILES, ROOT, read } from "./repository.ts";

/** Who may import what, by path from the root; the first row that fits a file is its rule. */
const RULES: readonly (readonly [files: RegExp, allowed: RegExp])[] = [
  // Other stacks copy this folder.
  [/^core\/contract\//, /^core\/contract\//],
  // Pure functions: no Pulumi, no files.
  [/^core\//, /^(core\/|node:(crypto|module)$|fflate$|@peculiar\/asn1-)/],
  // How to talk to a controller and to Google's APIs, without Pulumi.
  [/^client\//, /^(client\/|core\/|node:|undici$|zod$)/],
  [/^(index\.ts$|components\/|examples\/)/, /^(?!(cli|policy|scripts|lab|tests)\/)/],
  // The Pulumi program that the selftest runs. The rest of the tool starts without loading Pulumi's SDK.
  [/^cli\/selftest\/program\.ts$/, /^(?!(lab|tests)\/)/],
  [/^cli\//, /^(?!(components|policy|scripts|lab|tests|examples|@pulumi)\/)/],
  [/^(policy|scripts)\//, /^(?!(lab|tests)\/)/],
  // A package of its own, whose tests declare their needs like all others.
  [/^lab\/tests\//, /^(tests\/needs\.ts$|(?!(components|client|cli|policy|scripts|tests|examples)\/))/],
  [/^lab\//, /^(?!(components|client|cli|policy|scripts|tests|examples)\/)/],
];

/** What a file imports: packages by name, files by their path from the root. */
function importsOf(file: string, source = read(file)): string[] {
  const imports =
    /^(?:import|export|\}).*\bfrom "([^"\n]+)";$|^import "([^"\n]+)";$|(?<![.\w])(?:require|import)\("([^"\n]+)"\)/gm;
  const words = [...source.matchAll(imports)].map(([, a, b, c]) => a ?? b ?? c ?? "");
  return words.map((word) => (word.startsWith(".") ? normalize(join(dirname(file), word)) : word));
}

test.each(RULES)("%s imports only what its folder may", (of, allowed) => {
  const files = FILES.filter(
    (file) => file.endsWith(".ts") && RULES.find(([each]) => each.test(file))?.[0] === of,
  );
  expect(files).not.toEqual([]);
  const foreign = files.flatMap((file) =>
    importsOf(file).flatMap((word) => (allowed.test(word) ? [] : `${file}: ${word}`)),
  );
  expect(foreign).toEqual([]);
});

describe("init", () => {
  const filesIn = (folders: RegExp) => FILES.filter((file) => folders.test(file));
  const PURE = filesIn(/^cli\/init\/(goal|facts|decide)\//);

  /** The packages that these files load, directly or through other files, each with a chain that leads to it. */
  function packagesBehind(files: readonly string[]): string[] {
    const chains = new Map(files.map((file) => [file, file]));
    for (const [file, chain] of chains) {
      // Imports of types are gone at run time.
      const source = FILES.includes(file) ? read(file).replace(/^import type [^;]+;/gm, "") : "";
      for (const word of importsOf(file, source))
        if (!chains.has(word)) chains.set(word, `${chain} → ${word}`);
    }
    return [...chains].flatMap(([word, chain]) => (FILES.includes(word) ? [] : chain));
  }
  // The files that render the workflows and check the settings also have functions that read a file, hence `node:fs`.
  const callsOut = (chain: string) =>
    !/ → (node:(crypto|fs|path|util)|fflate|yaml|zod|@peculiar\/[\w-]+)$/.test(chain);

  test("decides without loading anything that runs a program or makes a request", () => {
    expect(PURE).toContain("cli/init/decide/plan.ts");
    expect(packagesBehind(PURE).filter(callsOut)).toEqual([]);
    expect(packagesBehind(["cli/init/observe/observe.ts"]).filter(callsOut).join()).toMatch(
      /child_process|execa/,
    );
  });

  test("decides without reading a file, the environment or the clock", () => {
    const readsWorld =
      /"node:fs"|\b(read(Text|Yaml|StackList)|find(Project|Repository)|process\.\w|Date\.now|new Date\(\))/;
    expect(PURE.filter((file) => readsWorld.test(read(file)))).toEqual([]);
  });

  test("takes nothing general from the decisions about GitHub", () => {
    const others = filesIn(/^cli\/init\/(goal|facts|decide)\/(?!github\/)/);
    const users = others.filter((file) =>
      importsOf(file).some((word) => word.startsWith("cli/init/decide/github/")),
    );
    // The plan includes that part, and an action can carry its gate.
    expect(users).toEqual(["cli/init/decide/action.ts", "cli/init/decide/plan.ts"]);
  });
});

test("only client/http calls `fetch`, which by itself ignores a proxy and hides why it failed", () => {
  const sources = FILES.filter((file) => /^(cli|client|components|core|policy|scripts)\/.*\.ts$/.test(file));
  const callers = sources.filter((file) => /\bfetch\(/.test(read(file)));
  expect(new Set(callers.map(dirname))).toEqual(new Set(["client/http"]));
});

test("the package builds every file in cli/, because the selftest loads its program by path", () => {
  const { config } = ts.readConfigFile(join(ROOT, "tsconfig.package.json"), ts.sys.readFile);
  const { fileNames } = ts.parseJsonConfigFileContent(config, ts.sys, ROOT);
  const sources = FILES.filter((file) => /^cli\/.*\.ts$/.test(file));
  expect(sources).toContain("cli/selftest/program.ts");
  expect(sources.filter((file) => !fileNames.includes(join(ROOT, file)))).toEqual([]);
});
