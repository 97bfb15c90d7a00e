/** A word that a shell only unquotes: it has no variable, pattern, redirection or operator. */
const WORD = String.raw`(?:[\w@%+=:,./-]|'[^']*'|\\')+`;
const PLAIN_COMMAND = new RegExp(String.raw`^(?:printf '%s' (${WORD}) \| )?(?!\w+=)(${WORD}(?: ${WORD})*)$`);

export interface PlainCommand {
  readonly words: readonly string[];
  readonly stdin: string;
}

/**
 * Parses a shell command that only starts one program, optionally with text piped into it. Returns undefined for any
 * other command.
 */
export function parsePlainCommand(script: string): PlainCommand | undefined {
  const [, stdin = "", words] = PLAIN_COMMAND.exec(script) ?? [];
  if (words === undefined) return undefined;
  return { words: words.match(new RegExp(WORD, "g"))?.map(unquote) ?? [], stdin: unquote(stdin) };
}

function unquote(word: string): string {
  return word.replace(/'([^']*)'|\\(')/g, "$1$2");
}
