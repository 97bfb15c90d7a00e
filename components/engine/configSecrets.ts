import { runtime } from "@pulumi/pulumi";

/** Whether a key of the stack's configuration is a secret. The SDK's function is missing from its type declarations. */
export function isConfigSecret(key: string): boolean {
  return (runtime as unknown as { isConfigSecret(key: string): boolean }).isConfigSecret(key);
}
