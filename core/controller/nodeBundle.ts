import { compress, decompress } from "./compression.ts";

/** The contents of the files that are sent to a controller, by relative path. */
export type SentFiles = Readonly<Record<string, string>>;

const END = "__END_OF_NODE_FILE__";
const UNPACK = `base64 -d <<'${END}' | gzip -d >.unpack`;
const RUN_UNPACKED = "source ./.unpack; rm .unpack";

/**
 * Returns a script for `bash -s` that writes `files` to a temporary directory, runs `command` there, and removes the
 * directory. The command decides what to keep.
 *
 * The first line makes bash read the script in one piece instead of byte by byte. Everything else is in a function that the
 * last line calls, so a script that is cut off in transit does nothing.
 *
 * @throws Error if a file name has unsafe characters, or a file contains the end marker.
 */
export function renderNodeBundle(files: SentFiles, command: string): string {
  return renderScript(renderFiles(files), command);
}

/**
 * Like {@link renderNodeBundle}, but compresses the Python modules. Use it for a Command's stdin: Pulumi keeps that twice in
 * the state, and uploads the whole state after every step. Other files stay readable in `pulumi preview --diff`.
 *
 * @returns a function that adds the command, so that the files are compressed only once for all controllers.
 */
export function compressedBundle(files: SentFiles): (command: string) => string {
  const filesWhere = (isPython: boolean) =>
    Object.fromEntries(Object.entries(files).filter(([name]) => name.endsWith(".py") === isPython));
  const modules = compress(`${renderFiles(filesWhere(true)).join("\n")}\n`);
  const lines = [UNPACK, modules, END, RUN_UNPACKED, ...renderFiles(filesWhere(false))];
  return (command) => renderScript(lines, command);
}

/** Gives a command text on stdin. An argument would be visible in the process list. */
export function withStdin(text: string | undefined, command: string): string {
  return text === undefined ? command : `${command} <<'${END}'\n${text}${END}`;
}

function renderScript(writeFiles: readonly string[], command: string): string {
  return [
    "source <(cat); exit",
    "set -euo pipefail",
    "main() {",
    "sent=$(mktemp -d /run/sent.XXXXXX)",
    `trap 'rm -rf "$sent"' EXIT`,
    // bash keeps here-documents in temporary files, and the boot disk may be full.
    "TMPDIR=$sent",
    'cd "$sent"',
    ...writeFiles,
    command,
    "}",
    "main </dev/null",
    "",
  ].join("\n");
}

function renderFiles(files: SentFiles): string[] {
  const folders = new Set(Object.keys(files).flatMap((name) => /^(.+)\//.exec(name)?.[1] ?? []));
  const makeFolders = folders.size === 0 ? [] : [`mkdir -p -- ${[...folders].join(" ")}`];
  return [...makeFolders, ...Object.entries(files).flatMap(renderFile)];
}

function renderFile([name, content]: readonly [string, string]): string[] {
  if (!name.split("/").every((part) => /^[\w@-][\w.@-]*$/.test(part)))
    throw new Error(`node file: got the name ${JSON.stringify(name)}`);
  if (content.includes(END)) throw new Error(`node file ${name}: it contains the end marker ${END}`);
  const lines = content === "" ? [] : [content.replace(/\n$/, "")];
  return [`cat >${name} <<'${END}'`, ...lines, END];
}

/**
 * Reads the files and the command back from a bundle, compressed or not. Format f9972ad has `put` lines with each file's
 * final path, and for those the file's name is the last part of the path.
 *
 * @throws Error if the text is not a bundle.
 */
export function parseNodeBundle(text: string): { files: SentFiles; command: string } {
  const [, main] = /^main\(\) \{\n(.*)^\}\nmain <\/dev\/null$/ms.exec(text) ?? [];
  if (main === undefined) throw new Error("node bundle: it has no function main");
  const body = withModulesUnpacked(main);
  const file = new RegExp(`^(?:cat >|put (?:/\\S+)?/)(\\S+)(?: \\d+)? <<'${END}'\\n(.*?)^${END}\\n`, "gms");
  return {
    files: Object.fromEntries([...body.matchAll(file)].map(([, name = "", content = ""]) => [name, content])),
    command: body
      .replace(file, "")
      .replace(/^(place|sent=.*|trap .*|TMPDIR=.*|cd "\$sent"|mkdir -p -- .*)\n/gm, "")
      .trimEnd(),
  };
}

function withModulesUnpacked(body: string): string {
  const [before, rest] = body.split(`${UNPACK}\n`);
  const [modules, after] = rest?.split(`\n${END}\n${RUN_UNPACKED}\n`) ?? [];
  return modules === undefined || after === undefined ? body : `${before}${decompress(modules)}${after}`;
}
