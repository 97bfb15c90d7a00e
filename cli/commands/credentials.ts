import { X509Certificate } from "node:crypto";
import { statSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { type ClusterOutputs, validateOutputs } from "../../core/contract/outputs.ts";
import { isSignedByAny } from "../../core/etcd/renewalDeadline.ts";
import { at } from "../../core/json.ts";
import { clusterOutputs } from "../../core/stackExport.ts";
import { defineCommand, localPath } from "../command.ts";
import { writePrivateFiles } from "../credentials/privateFiles.ts";
import { formatRelative, formatTime } from "../format.ts";
import { openAndAnnounce } from "../stack/index.ts";
import { requireNotCommitted } from "../stack/repository.ts";
import { out, progress } from "../terminal.ts";

/** Where docs/operate/control-plane.md copies the files on a control plane node. */
const NODE_DIRECTORY = "/etc/kubernetes/etcd";

/** An empty list is right if the API servers run on the controllers, so this is only a note. */
const ONLY_CONTROLLERS_NOTE =
  "Note: apiServerSourceRanges is empty, so this stack's firewall rules let no machine but the controllers connect to etcd. " +
  "If your API servers run on other machines, add their address ranges to that setting and run `pulumi up`, or their " +
  "requests will time out: docs/operate/control-plane.md#let-the-api-servers-connect";

export const credentials = defineCommand({
  name: "credentials",
  summary: "write the certificates and key that an API server needs",
  description: `Writes ca.pem, client.pem and client-key.pem from the stack's outputs, readable only by you. It replaces existing files of those names: all three, or none if anything fails. Anyone with the key can read and write everything in etcd.

It prints the \`etcd:\` block of kubeadm's configuration, and when the certificate expires. It does not connect to the cluster. Copy the files to ${NODE_DIRECTORY} on each control plane node yourself: docs/operate/control-plane.md

Exit code: 0 done, 1 failed.`,
  failureCode: 1,
  flags: (line) =>
    line.requiredOption(
      "-o, --output <directory>",
      "where to write the files; it is created if necessary",
      localPath,
    ),
  async run(options) {
    const { output } = options;
    requireDirectory(output);
    requireNotCommitted(join(output, "client-key.pem"), options);
    const outputs = validateOutputs(clusterOutputs(openAndAnnounce(options)));
    const expiry = describeExpiry(outputs, new Date());
    await writePrivateFiles(output, {
      "ca.pem": outputs.caCertPem,
      "client.pem": outputs.etcdClientCertPem,
      "client-key.pem": outputs.etcdClientKeyPem,
    });
    progress(`Wrote ca.pem, client.pem and client-key.pem to ${output}. Keep the key safe.`);
    if (admitsOnlyControllers(outputs)) progress(ONLY_CONTROLLERS_NOTE);
    // The expiry is a comment, so that all of stdout can be appended to a configuration file.
    out(`# ${expiry}\n${kubeadmBlock(outputs.endpoints)}`);
    return 0;
  },
});

function requireDirectory(path: string): void {
  const isMissing = path === "" || path.startsWith("-");
  if (isMissing || statSync(path, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new Error(`--output: got "${path}"; give a directory`);
}

/** False for format f9972ad, which does not record the settings. */
function admitsOnlyControllers(outputs: ClusterOutputs): boolean {
  const ranges = at(outputs, "settings", "apiServerSourceRanges");
  return Array.isArray(ranges) && ranges.length === 0;
}

function kubeadmBlock(endpoints: readonly string[]): string {
  const external = {
    endpoints,
    caFile: `${NODE_DIRECTORY}/ca.pem`,
    certFile: `${NODE_DIRECTORY}/client.pem`,
    keyFile: `${NODE_DIRECTORY}/client-key.pem`,
  };
  return stringify({ etcd: { external } });
}

/** A new cluster's CA has the same lifetime as its certificates, and is seconds older. Such a gap is not worth a note. */
const NEGLIGIBLE_GAP_MS = 10 * 60_000;

/** A certificate stops working when its CA expires, so this names that date too if it comes first. */
function describeExpiry({ etcdClientCertPem, caCertPem }: ClusterOutputs, now: Date): string {
  const endOf = (pem: string) => new Date(new X509Certificate(pem).validTo);
  const expires = (end: Date) =>
    `${end > now ? "expires" : "expired"} at ${formatTime(end)} (${formatRelative(end, now)})`;
  const end = endOf(etcdClientCertPem);
  const issuer = caCertPem.split(/(?=-----BEGIN )/).find((pem) => isSignedByAny(etcdClientCertPem, pem));
  const caEnd = issuer ? endOf(issuer) : end;
  const issuerNote =
    end.getTime() - caEnd.getTime() > NEGLIGIBLE_GAP_MS ? `, but its CA ${expires(caEnd)}` : "";
  return `The client certificate ${expires(end)}${issuerNote}.`;
}
