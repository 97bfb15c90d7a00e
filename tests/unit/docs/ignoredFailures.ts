/** The commands that overwrite, grant or delete something. A block without one may go on after a failure. */
const CHANGES = [
  /\bpulumi .*\b(up|destroy|config (set|rm)|stack (init|import|change-secrets-provider))\b/,
  /\bgcloud .* (create|update|delete|reset|restore|enable|migrate|cp|\S+-iam-policy-binding|set-iam-policy)\b/,
  /\betcd-on-gce (init|credentials|restore|defrag|reboot|recover)\b/,
  /\b(rm|mv|tee|compact|defrag|grant-role|member remove|snapshot save|helm upgrade|git (merge|checkout))\b/,
  /\b(systemctl (stop|reload|restart|enable)|gh (api|variable set|secret set|workflow (enable|disable)))\b/,
  /\s>>?[^&]/,
];

const UNJOINED = /\n|;(?! (do|done|fi|then|\}))/;

/** What lets a failure pass unnoticed, and how to avoid it. The patterns match the result of {@link skeletonOf}. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [UNJOINED, "join its commands with &&"],
  [/(?<!pipefail &&[^)]*)\s\|\s/, "a pipe hides a failure on its left, so use pipefail in a subshell"],
  [
    /(?<!\w=)\$\((?!\(|date |echo )/,
    "a failed $(…) becomes an empty argument, so assign it to a variable first",
  ],
  [
    /\b(pulumi|gcloud|curl) [^&|\n]*\s>(?!&|\/dev\/null)/,
    "a redirection empties its file even if the command then fails",
  ],
  [/(?<!\|\| exit); done/, "a loop goes on after a failure, so use `|| exit` in a subshell"],
];

/** Says why a shell block that changes something would go on after a failure. Empty if it would stop. */
export function ignoredFailures(block: string): string[] {
  if (!CHANGES.some((change) => change.test(withoutText(block)))) return [];
  return MISTAKES.filter(([mistake]) => mistake.test(skeletonOf(block))).map(([, advice]) => advice);
}

/** Even a block that only reads has to stop, because it would go on in whichever backend the shell has. */
export function goesOnWithoutEnvFile(block: string): boolean {
  return UNJOINED.test(/\bsource \S+\.env\b.*/s.exec(skeletonOf(block))?.[0] ?? "");
}

/** Removes here-documents and single-quoted text, which the shell does not run. */
function withoutText(block: string): string {
  return block.replace(/<<'(\w+)'(.*)\n[\s\S]*?^\1$/gm, "$2").replace(/'[^']*'/g, "''");
}

/** Puts each `&&` list on one line, and removes what cannot fail: constants and the definitions of functions. */
function skeletonOf(block: string): string {
  return withoutText(block)
    .replace(/^\w+\(\) \{(.*\}$|[\s\S]*?^\}$)/gm, "")
    .replace(/(&&|\||\()\n\s*|\n\s*(?=\))/g, "$1 ")
    .replace(/^(export )?(\w+=[^\s(]* ?)+$/gm, "")
    .replace(/\n+/g, "\n")
    .trim();
}
