const HEADER = "# Where this stack is. Source this file in each new shell, before you run Pulumi.\n";
const SSH_AGENT = `# Pulumi fails on an SSH agent that does not answer, and needs none.
ssh-add -l >/dev/null 2>&1 || [ $? = 1 ] || unset SSH_AUTH_SOCK
`;

/** The value that an env file exports, without quotes. */
export function exported(text: string, name: string): string | undefined {
  return new RegExp(`^export ${name}=["']?([^"'\\s]*)`, "m").exec(text)?.[1];
}

/** The backend in an env file, unless that file is the template or was written for another project. */
export function recordedBackend(text: string, project: string): string | undefined {
  if (exported(text, "PROJECT") !== project) return undefined;
  return exported(text, "PULUMI_BACKEND_URL")?.replace(/\$PROJECT\b|\$\{PROJECT\}/g, project);
}

/** Sets variables in the text of `Pulumi.STACK.env`, and keeps every other line. The values are shell words. */
export function withExports(text: string, values: Readonly<Record<string, string>>): string {
  let result = text ? text.replace(/\n?$/, "\n") : HEADER;
  for (const [name, value] of Object.entries(values)) {
    const [pattern, line] = [new RegExp(`^export ${name}=.*$`, "m"), `export ${name}=${value}`];
    result = pattern.test(result) ? result.replace(pattern, () => line) : `${result}${line}\n`;
  }
  return text ? result : result + SSH_AGENT;
}
