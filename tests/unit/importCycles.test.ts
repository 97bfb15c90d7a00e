import { dirname, join } from "node:path";
import * as ts from "typescript";
import { FILES, read } from "./repository.ts";

type Imports = readonly (readonly [from: string, to: string])[];

/** Returns a line such as `a → b → a` for each import that closes a cycle. */
function cyclesIn(imports: Imports): string[] {
  const visited = new Set<string>();
  function visit(name: string, path: readonly string[]): string[] {
    if (path.includes(name)) return [[...path.slice(path.indexOf(name)), name].join(" → ")];
    if (visited.has(name)) return [];
    visited.add(name);
    return imports.flatMap(([from, to]) => (from === name ? visit(to, [...path, name]) : []));
  }
  return [...new Set(imports.flatMap(([from]) => visit(from, [])))];
}

/** Imports of types do not count, because they are gone at run time. The linter makes sure that they say `type`. */
function typeScriptImports(file: string): Imports {
  const source = read(file).replace(/^(import|export) type [^;=]+ from "[^"]+";/gm, "");
  return ts.preProcessFile(source, true, true).importedFiles.flatMap(({ fileName }) => {
    if (!fileName.startsWith(".")) return [];
    const path = join(dirname(file), fileName);
    return FILES.includes(path) ? [[file, path] as const] : [];
  });
}

function pythonImports(file: string): Imports {
  const statements = read(file).matchAll(/^ *(?:from ([\w.]+) )?import (\([^)]+\)|.+)/gm);
  return [...statements]
    .flatMap(([, parent, list = ""]) => {
      const names = list.match(/[\w.]+/g) ?? [];
      // In `from a import b`, the module is either a or a.b.
      return parent ? [parent, ...names.map((name) => `${parent}.${name}`)] : names;
    })
    .map((module) => [file, `remote/${module.replaceAll(".", "/")}.py`] as const)
    .filter(([, to]) => FILES.includes(to));
}

const PYTHON = FILES.filter((file) => /^remote\/.*\.py$/.test(file)).flatMap(pythonImports);

test("a cycle is reported with its path, and two routes to one file are not a cycle", () => {
  const diamond = ["ab", "ac", "bd", "cd"].map(([from = "", to = ""]) => [from, to] as const);
  expect(cyclesIn(diamond)).toEqual([]);
  expect(cyclesIn([...diamond, ["d", "b"]])).toEqual(["b → d → b"]);
});

test("TypeScript files have no import cycles", () => {
  const imports = FILES.filter((file) => file.endsWith(".ts")).flatMap(typeScriptImports);
  expect(imports).toContainEqual(["index.ts", "components/etcdCluster.ts"]);
  expect(cyclesIn(imports)).toEqual([]);
});

test("Python modules have no import cycles", () => {
  expect(PYTHON).toContainEqual(["remote/main.py", "remote/inputs.py"]);
  expect(PYTHON).toContainEqual(["remote/cluster/live_cluster.py", "remote/cluster/stop_lock.py"]);
  expect(cyclesIn(PYTHON)).toEqual([]);
});

test("Python packages have no import cycles", () => {
  const packageOf = (file: string) => file.split("/")[1] ?? "";
  const imports = PYTHON.map(([from, to]) => [packageOf(from), packageOf(to)] as const);
  expect(imports).toContainEqual(["phases", "cluster"]);
  expect(cyclesIn(imports.filter(([from, to]) => from !== to))).toEqual([]);
});
