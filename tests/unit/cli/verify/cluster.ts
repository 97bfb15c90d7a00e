import { checksWhere } from "../../../../cli/verify/checkTable.ts";
import type { CheckReport } from "../../../../client/requests.ts";
import { sentFiles } from "../../../../components/resources/sentFiles.ts";
import { renderEtcdEnv } from "../../../../core/controller/etcdEnv.ts";
import { compressedBundle } from "../../../../core/controller/nodeBundle.ts";
import { phaseDocument, renderPhase, renderSentRun } from "../../../../core/controller/phases.ts";
import { declareControllers, initialCluster } from "../../../../core/etcd/topology.ts";
import { resolveSettings } from "../../../../core/settings/index.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { makeAuthority } from "../../remote/harness/pki.ts";

const SECRET = "4dabf18193072939515e22adb298388d";
const withSentFiles = compressedBundle(sentFiles(renderEtcdEnv(resolveSettings(REQUIRED).settings)));
const IDS = ["f98dc20bce6225a0", "ffed16798470cab5", "3a57933972cb5131"];
const SHA256 = "a".repeat(64);

export const CONTROLLERS = declareControllers(3, ["us-west1-c"]);
export const EXPIRY = { "ca-1": "2046-01-01T00:00:00Z", kubernetes: "2036-06-15T12:00:00Z" };
export const CERTIFICATES = makeAuthority().issue();
export const MEMBER_LIST = CONTROLLERS.map((c, index) =>
  [IDS[index], "started", c.name, c.peerUrl, c.clientUrl, "false"].join(", "),
).join("\n");

const secret = (value: unknown) => ({
  [SECRET]: "1b47061264138c4ac30d75fd1eb44270",
  plaintext: JSON.stringify(value),
});
const urn = (name: string) =>
  `urn:pulumi:dev::etcd-on-gce::etcd-on-gce:index:EtcdCluster$command:remote:Command::${name}`;

function commandsOf(index: number, bucket: string, version: string) {
  const { name, ip } = CONTROLLERS[index] as (typeof CONTROLLERS)[number];
  const connection = secret({
    host: ip,
    user: "etcd-deploy",
    privateKey: "the key",
    hostKey: `ssh-ed25519 AAAA${index}`,
  });
  const install = phaseDocument("install", {
    name,
    ip,
    disk: "etcd-data",
    copied: "",
    size: "50",
    version,
    url: "https://mirror.example/etcd.tar.gz",
    sha256: SHA256,
    instance: `${index}00`,
  });
  const converge = renderPhase("converge", {
    name,
    version,
    members: initialCluster(CONTROLLERS),
    config: "1",
    bucket,
    interval: "60",
    reports: "",
    pki: "1",
    instance: `${index}00`,
    vm: "1",
  });
  const { ca, cert, key } = CERTIFICATES;
  const stdin = `run 1\n=== ca.pem\n${ca}=== kubernetes.pem\n${cert}=== kubernetes-key.pem\n${key}`;
  return [
    {
      urn: urn(`member-${index}-install`),
      inputs: {
        connection,
        create: "sudo bash -s",
        stdin: withSentFiles(renderSentRun("install", install)),
      },
    },
    { urn: urn(`member-${index}-bootstrap`), inputs: { connection, create: "x", stdin: secret(stdin) } },
    { urn: urn(`member-${index}-converge`), inputs: { connection, create: converge, update: converge } },
  ];
}

/** What `pulumi stack export --show-secrets` prints for the default cluster. */
export function stackExport(
  count = 3,
  bucket = "",
  version = "3.4.10",
): { deployment: { resources: Record<string, unknown>[] } } {
  const resources = CONTROLLERS.slice(0, count).flatMap((_, index) => commandsOf(index, bucket, version));
  return {
    deployment: {
      resources: [
        {
          urn: "urn:pulumi:dev::etcd-on-gce::pulumi:pulumi:Stack::etcd-on-gce-dev",
          inputs: {},
          outputs: { vmFingerprints: {}, certificateExpiry: EXPIRY },
        },
        ...resources,
        { urn: urn("etcd-membership"), inputs: {}, outputs: { stdout: MEMBER_LIST } },
      ] as Record<string, unknown>[],
    },
  };
}

/** The report of a node without drift, with `changed` applied. */
export function report(changed: Partial<CheckReport> = {}): CheckReport {
  return {
    differences: Object.fromEntries(checksWhere(({ by }) => by === "node").map((check) => [check, []])),
    members: MEMBER_LIST.split("\n"),
    ...changed,
  };
}

/** A node's report with one difference. */
export function differing(
  check: string,
  ...difference: CheckReport["differences"][string][number]
): CheckReport {
  return report({ differences: { ...report().differences, [check]: [difference] } });
}
