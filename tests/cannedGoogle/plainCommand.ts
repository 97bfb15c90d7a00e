/** A word that a shell only unquotes: it has no variable, pattern, redirection or operator. */
const WORD = String.raw`(?:[\w@%+=:,./-]|'[^']*'|\\')+`;
const PLAIN_COMMAND = new RegExp(String.raw`^(?:printf '%s' (${WORD}) \| )?(${WORD}(?: ${WORD})*)$`);

export interface PlainCommand {
  readonly words: readonly string[];
  readonly stdin: string;
}

/** Reads a shell command that only starts one program, and may pipe a text into it. Any other command is undefined. */
export function parsePlainCommand(script: string): PlainCommand | undefined {
  const [, stdin = "", words] = PLAIN_COMMAND.exec(script) ?? [];
  if (words === undefined) return undefined;
  return { words: words.match(new RegExp(WORD, "g"))?.map(unquote) ?? [], stdin: unquote(stdin) };
}

function unquote(word: string): string {
  return word.replace(/'([^']*)'|\\(')/g, "$1$2");
}
