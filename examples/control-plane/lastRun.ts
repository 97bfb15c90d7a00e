import * as pulumi from "@pulumi/pulumi";

/** What this stack has used so far. */
export interface LastRun {
  readonly kubernetesVersion: string;
  readonly etcdPrefix: string;
  /** Secret. The key of the last successful run, if one has exported it. */
  readonly encryptionKey: string | undefined;
  /** Up to 0.16.0, a stack exported none of these values, and always used its generated key. */
  readonly isUnrecorded: boolean;
}

/** Reads this stack's own outputs. Returns undefined if it has none yet. */
export async function readLastRun(): Promise<LastRun | undefined> {
  const name = `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
  const stack = new pulumi.StackReference("self", { name });
  const read = (output: string) => outputOf(stack, output);
  if (!(await read("apiServers"))) return undefined;
  const etcdPrefix = await read("etcdPrefix");
  return {
    // The fallbacks were the defaults up to 0.16.0.
    kubernetesVersion: (await read("kubernetesVersion")) ?? "1.33.4",
    etcdPrefix: etcdPrefix ?? "/registry",
    encryptionKey: await read("encryptionKey"),
    isUnrecorded: etcdPrefix === undefined,
  };
}

/**
 * A run with `--target` can store an output as unknown, and `getOutput` then finds none of the others either. Reading a
 * property of `outputs` does.
 */
async function outputOf(stack: pulumi.StackReference, name: string): Promise<string | undefined> {
  let result: string | undefined;
  // `apply` skips its callback for an unknown value, but `isSecret` resolves either way.
  await pulumi.isSecret(
    pulumi.output(stack.outputs[name]).apply((value) => {
      result = value;
    }),
  );
  return result;
}
