import type { Observed } from "./observed.ts";

/**
 * Up to format 5644450f, `sshReach` defaulted to `internal`, and format f9972ad does not record it. The machine that runs
 * Pulumi for such a cluster may have neither gcloud nor the role for IAP, so the route never changes by default.
 */
export function defaultReachProblem({ last, isReachUnset }: Observed): string {
  if (!last || !isReachUnset || (last.settings.sshReach ?? "internal") !== "internal") return "";
  return (
    `sshReach: it is not set, and its default is "iap", but this cluster was deployed with "internal". ` +
    'Set sshReach to "internal" to keep that route, or to "iap" to connect through gcloud from now on: ' +
    "docs/operate/networks-and-ssh.md#ssh-access"
  );
}
