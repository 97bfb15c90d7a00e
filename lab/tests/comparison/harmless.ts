/** The cases in which a stand-in differs from the provider, with each difference and why it cannot affect the program. */
export const HARMLESS: Readonly<
  Record<string, { readonly differences: readonly string[]; readonly why: string }>
> = {
  'certificate {"inputs":{"earlyRenewalHours":"(unknown)"}}': {
    differences: ['plan: stand-in "update", provider "rejected"'],
    why: "certEarlyRenewalHours is a plain number and cannot be an output, so it is never unknown.",
  },
};
