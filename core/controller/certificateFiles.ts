/**
 * Renders the stdin of a phase that installs certificates: the previous phase's output, and then each file after a line
 * `=== NAME`.
 *
 * @throws Error if the previous phase's output could be mistaken for a file.
 */
export function renderCertificateFiles(before: string, files: Readonly<Record<string, string>>): string {
  // This text comes from the node and is untrusted, so it must not be able to inject a file.
  if (before.length > 4096 || /^=== /m.test(before.replaceAll("\r", "\n")))
    throw new Error(
      "the previous phase printed unexpected output; check that node. If a login script such as .bashrc prints a " +
        "banner there, remove it, and run `pulumi up --replace` with the URN of that member's install command",
    );
  const parts = [before, ...Object.entries(files).map(([name, content]) => `=== ${name}\n${content}`)];
  return parts.map((part) => (part.endsWith("\n") ? part : `${part}\n`)).join("");
}

/**
 * Parses the output of {@link renderCertificateFiles} into contents by file name. Text before the first file is
 * ignored.
 */
export function parseCertificateFiles(stdin: string): Readonly<Record<string, string>> {
  const [, ...parts] = stdin.split(/^=== (\S+)\n/m);
  return Object.fromEntries(
    parts.flatMap((part, index) => (index % 2 === 0 ? [[part, parts[index + 1] ?? ""]] : [])),
  );
}
