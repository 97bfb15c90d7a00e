// Finds out whether the Pulumi program calls stackSettings(). The program is not run, because it would need the stack.

import { realpathSync, statSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { at } from "../../../core/json.ts";
import { readText } from "../../stack/textFile.ts";
import { readModule } from "./sourceText.ts";

/** In the order in which Pulumi tries them for a folder's index. */
const EXTENSIONS = [".js", ".mjs", ".ts", ".mts", ".cjs", ".cts"];
/** A fork's imports lead to the function's own definition, which is neither a call nor another function of that name. */
const DEFINITION = /[\\/]components[\\/]stackSettings\.[jt]s$/;
const NAME = "stackSettings";

export interface Program {
  /** Undefined if the file does not exist, as before a build. */
  readonly entryPoint: string | undefined;
  readonly readsStackFile: boolean;
  /** Whether a call passes options, the only one of which is `ownKeys`. */
  readonly hasOwnKeys: boolean;
}

/** @param main the `main` of Pulumi.yaml as an absolute path, or else the project's directory. */
export function readProgram(main: string): Program {
  const entryPoint = findEntryPoint(main);
  const calls = callsIn(codeReachedFrom(entryPoint));
  return {
    entryPoint,
    readsStackFile: calls.length > 0,
    hasOwnKeys: calls.some((call) => !call.endsWith(")")),
  };
}

function findEntryPoint(main: string): string | undefined {
  const isFolder = statSync(main, { throwIfNoEntry: false })?.isDirectory();
  return (isFolder && entryPointOfPackage(main)) || findModule(main);
}

/** As in Pulumi, the nearest package.json is ignored if it cannot be read, or names a file that does not exist. */
function entryPointOfPackage(folder: string): string | undefined {
  try {
    const manifest = findPackageJSON(pathToFileURL(`${folder}/`)) ?? "";
    const { exports, main } = JSON.parse(readText(manifest));
    const root = at(exports, ".") ?? exports;
    const conditions = ["default", "require", "import"].map((condition) => at(root, condition));
    const named = [root, ...conditions, main].find((path) => typeof path === "string");
    return named && findModule(resolve(dirname(manifest), named));
  } catch {
    return undefined;
  }
}

/** Node.js's own resolver does not know TypeScript's rules, by which `./a` and `./a.js` can both mean `./a.ts`. */
function findModule(path: string): string | undefined {
  const candidates = [
    path,
    path.replace(/\.([cm]?)js$/, ".$1ts"),
    ...[path, join(path, "index")].flatMap((stem) => EXTENSIONS.map((extension) => stem + extension)),
  ];
  const found = candidates.find(
    (file) => /\.[cm]?[jt]s$/.test(file) && statSync(file, { throwIfNoEntry: false })?.isFile(),
  );
  return found && realpathSync(found);
}

/** The code of the entry point, and of every file that it reaches through relative imports. */
function codeReachedFrom(entryPoint: string | undefined): string {
  const files = new Set(entryPoint ? [entryPoint] : []);
  const texts: string[] = [];
  // The loop also visits the files that it adds, and each only once, so a cycle of imports ends.
  for (const file of files) {
    const { code, imports } = readModule(readText(file));
    texts.push(code);
    for (const path of imports.filter((each) => /^\.\.?(\/|$)/.test(each))) {
      const found = findModule(resolve(dirname(file), path));
      if (found && !DEFINITION.test(found)) files.add(found);
    }
  }
  return texts.join(";\n");
}

/** Each call, up to its opening parenthesis, or up to the closing one if it has no arguments. */
function callsIn(code: string): string[] {
  const names = new Set([NAME]);
  for (const name of names) for (const alias of aliasesOf(name, code)) names.add(alias);
  // If the program has a function of that name itself, only a call such as `etcd.stackSettings()` can be ours.
  const hasNamesake = new RegExp(
    `function\\s+${NAME}\\b|\\b${NAME}\\s*=\\s*(async\\b|function\\b|\\([^;=]*=>)`,
  ).test(code);
  const callees = [...names].map((name) =>
    name === NAME && hasNamesake ? `(?<!\\.\\.)\\.${NAME}` : `(?<![\\w$]|function\\s+)${RegExp.escape(name)}`,
  );
  // TypeScript compiles a call to `(0, etcd.stackSettings)()`.
  return code.match(new RegExp(`(?:${callees.join("|")})\\)?\\s*\\((?:\\s*\\))?`, "g")) ?? [];
}

/** The names that `NAME as ALIAS`, `{ NAME: ALIAS } =` and `ALIAS = etcd.NAME` give to a function. */
function aliasesOf(name: string, code: string): string[] {
  const word = `(?<![\\w$])${RegExp.escape(name)}`;
  const forms = [
    `${word}\\s+as\\s+([\\w$]+)`,
    `${word}\\s*:\\s*([\\w$]+)[^{}]*\\}\\s*=`,
    `([\\w$]+)\\s*=\\s*(?:[^\\s;=]+\\.)?${word}\\s*(?:;|$)`,
  ];
  return forms.flatMap((form) =>
    [...code.matchAll(new RegExp(form, "gm"))].flatMap(([, alias]) => alias ?? []),
  );
}
