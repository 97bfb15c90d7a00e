import { shellQuote } from "../../../../core/controller/shell.ts";
import { NO_PASSPHRASE_FILE } from "../../../stack/envFile.ts";
import { backendVariables } from "../../goal/backend.ts";
import type { Goal } from "../../goal/goal.ts";

/** After a byte order mark, a shell runs the first line as a command, so it must have no backticks or other shell syntax. */
const HEADER = "# Where this stack is. Source this file in each new shell, before you run Pulumi.\n";
const SSH_AGENT = `# Pulumi fails on an SSH agent that does not answer, and needs none.
ssh-add -l >/dev/null 2>&1 || [ $? = 1 ] || unset SSH_AUTH_SOCK
`;
/**
 * Pulumi re-encrypts the state with whatever key the stack's file names, and writes a passphrase into that file when
 * someone accepts its offer to create a stack. If it cannot read the passphrase's file, it fails instead of prompting.
 * A passphrase that the user has set is kept, because another stack may need it in the same shell.
 */
const BLOCK_PASSPHRASE = `# This stack has a KMS key. These lines keep Pulumi from replacing it with an empty passphrase, or prompting for one.
[ -n "\${PULUMI_CONFIG_PASSPHRASE-}" ] || unset PULUMI_CONFIG_PASSPHRASE
[ -s "\${PULUMI_CONFIG_PASSPHRASE_FILE-}" ] || export PULUMI_CONFIG_PASSPHRASE_FILE=${NO_PASSPHRASE_FILE}
`;
const ALLOW_PASSPHRASE = `# The env file of a stack with a KMS key turns off Pulumi's prompt for a passphrase. This turns it on again.
case \${PULUMI_CONFIG_PASSPHRASE_FILE-} in /dev/null/*) unset PULUMI_CONFIG_PASSPHRASE_FILE ;; esac
`;

/** The text of `Pulumi.STACK.env` after this run. */
export function envFileFor({ local, project, backend, settings }: Goal): string {
  const variables = backendVariables(backend);
  const isDefaultBucket = variables.PULUMI_BACKEND_URL === `gs://${project}-pulumi`;
  const located = withExports(local.envFile, {
    PROJECT: project,
    REGION: settings.region,
    ...Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, shellQuote(value)])),
    ...(isDefaultBucket ? { PULUMI_BACKEND_URL: '"gs://$PROJECT-pulumi"' } : {}),
  });
  return withPassphraseLines(located, "bucket" in backend);
}

/** Sets variables in the text of `Pulumi.STACK.env`, and keeps every other line. The values are shell words. */
function withExports(text: string, values: Readonly<Record<string, string>>): string {
  let result = text ? text.replace(/\n?$/, "\n") : HEADER;
  for (const [name, value] of Object.entries(values)) {
    const [pattern, line] = [new RegExp(`^export ${name}=.*$`, "gm"), `export ${name}=${value}`];
    result = pattern.test(result) ? result.replace(pattern, () => line) : `${result}${line}\n`;
  }
  return text ? result : result + SSH_AGENT;
}

/** Adds the lines about passphrases that suit the stack's key, and removes those for the other kind of key. */
function withPassphraseLines(text: string, hasKmsKey: boolean): string {
  const rest = text.replace(hasKmsKey ? ALLOW_PASSPHRASE : BLOCK_PASSPHRASE, "");
  const wanted = hasKmsKey ? BLOCK_PASSPHRASE : ALLOW_PASSPHRASE;
  return rest.includes(wanted) ? rest : rest + wanted;
}
