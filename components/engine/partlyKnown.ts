import type * as pulumi from "@pulumi/pulumi";

/** Returns an output's value even in a preview, with the SDK's marker in the place of each unknown part. */
export function partlyKnown<T>(output: pulumi.OutputInstance<T>): Promise<T> {
  // This method is missing from the SDK's type declarations.
  return (output as unknown as { promise(withUnknowns: true): Promise<T> }).promise(true);
}
