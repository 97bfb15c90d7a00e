/** The first command that these fixes of `verify` tell the operator to run. */
export function firstCommand(fixes: readonly string[]): string | undefined {
  return fixes
    .map((fix) => /^Run `([^`]+)`/.exec(fix) ?? /(?:^|: )((?:pulumi|npx|gcloud) .*)/.exec(fix))
    .find(Boolean)?.[1];
}
