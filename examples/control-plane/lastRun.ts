import * as pulumi from "@pulumi/pulumi";

/** What this stack's last successful run used. */
export interface LastRun {
  readonly kubernetesVersion: string;
  readonly etcdPrefix: string;
  /** Secret. It is missing up to 0.16.0, whose stacks always used their generated key. */
  readonly encryptionKey: string | undefined;
}

/** Reads this stack's own outputs. Returns undefined if no run has succeeded yet. */
export async function readLastRun(): Promise<LastRun | undefined> {
  const name = `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
  const stack = new pulumi.StackReference("self", { name });
  const read = async (output: string): Promise<string | undefined> => {
    const { value, secretValue } = await stack.getOutputDetails(output);
    return value ?? secretValue;
  };
  // A failed run can record other outputs, but this one waits until every API server is ready.
  if (!(await read("adminKubeconfig"))) return undefined;
  return {
    // Up to 0.16.0, these two were not exported. They were the defaults.
    kubernetesVersion: (await read("kubernetesVersion")) ?? "1.33.4",
    etcdPrefix: (await read("etcdPrefix")) ?? "/registry",
    encryptionKey: await read("encryptionKey"),
  };
}
