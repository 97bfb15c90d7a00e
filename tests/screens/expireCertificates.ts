import { DAY_MS, overwriteCertificate } from "../e2e/harness/badCertificate.ts";
import type { Lab } from "../e2e/harness/lab.ts";

/** Leaves the members and the stack as they would be a day after the members' certificates have expired. */
export async function expireCertificates(lab: Lab, hosts: readonly string[]): Promise<void> {
  const state = JSON.parse(await lab.plainState());
  const named = (end: string) =>
    state.deployment.resources.find(({ urn }: { urn: string }) => urn.endsWith(end));
  const { outputs } = state.deployment.resources.find(
    ({ type }: { type: string }) => type === "pulumi:pulumi:Stack",
  );
  for (const host of hosts) {
    const cert = await overwriteCertificate(lab, host, "expired");
    const { stdin } = named(`::${host.replace("controller", "member")}-bootstrap`).inputs;
    const files = JSON.parse(stdin.plaintext).replace(
      /(?<==== kubernetes\.pem\n).*?END CERTIFICATE-----\n/s,
      cert,
    );
    stdin.plaintext = JSON.stringify(files);
    outputs.certificateExpiry[host] = new Date(Date.now() - DAY_MS).toISOString();
  }
  await lab.importState(JSON.stringify(state));
  await lab.leavesEndIn(-1);
}
