import * as pulumi from "@pulumi/pulumi";

/**
 * An output's value, or `isKnown: false` if a preview cannot know it, its resource failed under `--continue-on-error`, or
 * `--target` kept Pulumi from creating it.
 */
export async function settled<T>(
  output: pulumi.Input<T>,
): Promise<{ isKnown: true; value: pulumi.Unwrap<T> } | { isKnown: false; value?: undefined }> {
  let result: Awaited<ReturnType<typeof settled<T>>> = { isKnown: false };
  // `apply` skips its callback for an unknown value, but `isSecret` resolves either way.
  await pulumi.isSecret(
    pulumi.output(output).apply((value) => {
      result = { isKnown: true, value: value as pulumi.Unwrap<T> };
    }),
  );
  return result;
}
