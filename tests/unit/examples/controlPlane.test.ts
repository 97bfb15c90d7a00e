import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { settled } from "../../../components/engine/settled.ts";
import type { ClusterOutputs, OtherOutputs } from "../../../core/contract/outputs.ts";
import { SETTINGS } from "../../../core/settings/index.ts";
import { chooseEncryptionKey, renderEncryption } from "../../../examples/control-plane/encryption.ts";
import { renderKubeconfig } from "../../../examples/control-plane/kubeconfig.ts";
import { renderUnit } from "../../../examples/control-plane/unit.ts";
import { type Graph, graphOf, type Scenario, type Step } from "../components/mocks.ts";

jest.mock("../../../components/resources/iapTunnel", () => ({
  throughIap: (slot: number, { zone }: { zone: string }) => ({ host: `through ${zone}`, port: slot }),
}));

const SHA256 = "a".repeat(64);
const CERT = (name: string) => `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----\n`;
const KEY = "-----BEGIN EC PRIVATE KEY-----\nTOP-SECRET\n-----END EC PRIVATE KEY-----\n";
const IPS = [0, 1, 2].map((index) => `10.240.0.1${index}`);

const ETCD_OUTPUTS = {
  contractVersion: 1,
  memberList:
    "f98dc20bce6225a0, started, controller-0, https://10.240.0.10:2380, https://10.240.0.10:2379, false",
  members: [
    {
      id: "f98dc20bce6225a0",
      name: "controller-0",
      peerUrls: ["https://10.240.0.10:2380"],
      clientUrls: ["https://10.240.0.10:2379"],
      isLearner: false,
    },
  ],
  endpoints: IPS.map((ip) => `https://${ip}:2379`),
  clusterToken: "etcd-cluster-0",
  etcdVersion: "3.4.10",
  caCertPem: CERT("etcd-ca"),
  kubernetesCertPem: CERT("kubernetes"),
  kubernetesKeyPem: KEY,
  etcdClientCertPem: CERT("etcd-client"),
  etcdClientKeyPem: KEY,
  certificateExpiry: { kubernetes: "2027-01-01T00:00:00Z" },
  networkSelfLink: "network",
  subnetSelfLink: "subnet",
  sshAccess: IPS.map((host, index) => ({
    name: `controller-${index}`,
    connection: { host, port: 22, user: "etcd-deploy", privateKey: KEY, hostKey: "ssh-ed25519 AAAA" },
  })),
} satisfies ClusterOutputs & Pick<OtherOutputs, "sshAccess">;

/** The graph of the example's own entry point. */
function build(
  settings: Record<string, string> = {},
  outputs: Record<string, unknown> = ETCD_OUTPUTS,
  scenario: Scenario = {},
  secretKeys = ["etcd-on-gce:encryptionKey"],
) {
  const all = {
    etcdPrefix: "/example",
    kubernetesVersion: "1.35.2",
    architecture: "amd64",
    downloadBaseUrl: "https://dl.k8s.io",
    kubeApiserverSha256: SHA256,
    serviceCidr: "10.32.0.0/24",
    ...settings,
  };
  return graphOf(
    async () => {
      pulumi.runtime.setAllConfig(
        Object.fromEntries(Object.entries(all).map(([name, value]) => [`etcd-on-gce:${name}`, value])),
        secretKeys,
      );
      const main = require("../../../examples/control-plane/index.ts").default as () => Promise<unknown>;
      return main();
    },
    outputs,
    undefined,
    scenario,
  );
}

/** Like {@link build}, for a stack that has these outputs of its own. */
const buildAfter = (own: object, settings: Record<string, string> = {}) =>
  build(settings, ETCD_OUTPUTS, { step: ({ name }) => (name === "self" ? { outputs: own } : undefined) });

/** Up to 0.16.0, a stack has only these outputs. */
const OUTPUTS_OF_0_16 = { apiServers: ["https://10.240.0.10:6443"], adminKubeconfig: "kind: Config" };

test("uses IAP for controllers that the etcd stack reaches through IAP", async () => {
  const sshAccess = ETCD_OUTPUTS.sshAccess.map((access) => ({
    ...access,
    iap: { name: access.name, zone: "us-west1-a", project: "p-1" },
  }));
  const graph = await build({}, { ...ETCD_OUTPUTS, sshAccess });
  expect(graph.one("kube-apiserver-1-serve").inputs.connection).toMatchObject({
    value: { host: "through us-west1-a", port: 1, user: "etcd-deploy" },
  });
});

describe("the control plane", () => {
  let graph: Graph;
  beforeAll(async () => {
    graph = await build();
  });

  const waitsFor = (name: string) =>
    graph
      .optionsOf(name)
      .dependencies.filter((d) => d.startsWith("kube-apiserver-"))
      .sort();

  test("runs two commands on each controller, over the etcd stack's connection", () => {
    expect(
      graph
        .byType(":Command")
        .map(({ name }) => name)
        .sort(),
    ).toEqual([0, 1, 2].flatMap((i) => [`kube-apiserver-${i}-install`, `kube-apiserver-${i}-serve`]));
    for (const [index, ip] of IPS.entries()) {
      expect(JSON.stringify(graph.one(`kube-apiserver-${index}-serve`).inputs.connection)).toContain(
        `"host":"${ip}"`,
      );
    }
  });

  test("installs in parallel and restarts one at a time", () => {
    expect(waitsFor("kube-apiserver-1-install")).toEqual([]);
    expect(waitsFor("kube-apiserver-0-serve")).toEqual(["kube-apiserver-0-install"]);
    expect(waitsFor("kube-apiserver-1-serve")).toEqual(
      expect.arrayContaining(["kube-apiserver-0-serve", "kube-apiserver-1-install"]),
    );
    expect(waitsFor("kube-apiserver-1-serve").join()).not.toContain("kube-apiserver-2");
  });

  test("sends keys only on stdin, and keeps public values readable", () => {
    const { create, update, stdin, logging } = graph.one("kube-apiserver-0-serve").inputs;
    expect(create).toMatch(
      /^sudo timeout -k 10 300 \S+\/serve\.sh \\\n {2}--version 1\.35\.2 \\\n {2}--unit \w+ \\\n {2}--certificates \w+$/,
    );
    expect(update).toBe(create);
    expect(JSON.stringify(stdin)).toContain("TOP-SECRET");
    expect(logging).toBe("none");
  });

  test("protects only the encryption key, without which the secrets in etcd cannot be read", () => {
    const names = [...graph.options].filter(([, { protect }]) => protect).map(([name]) => name);
    expect(names).toEqual(["credentials-encryption-key"]);
  });

  test("gives the administrator's certificate the default lifetime of etcd's certificates", () => {
    expect(graph.one("credentials-admin").inputs.validityPeriodHours).toBe(
      SETTINGS.certValidityHours.default,
    );
  });

  test("starts nothing that the stack's outputs do not name", () => {
    expect(JSON.stringify(graph.one("kube-apiserver-2-install").inputs.stdin)).toContain(
      "--etcd-servers=https://10.240.0.10:2379,https://10.240.0.11:2379,https://10.240.0.12:2379",
    );
  });
});

test.each([
  ["kubernetesVersion", "v1.33", '- kubernetesVersion: got "v1.33"; write MAJOR.MINOR.PATCH'],
  ...["", "example", "/", "/example/", "/example/..", "/a --b"].map((value) => [
    "etcdPrefix",
    value,
    `- etcdPrefix: got "${value}"; write a path that no other control plane uses, such as /example`,
  ]),
  [
    "encryptionKey",
    "c2hvcnQ=",
    "- encryptionKey: it is not 32 bytes in base64; use the earlier stack's output of that name",
  ],
  ["architecture", "s390x", '- architecture: got "s390x"; use amd64 or arm64'],
  [
    "kubeApiserverSha256",
    "",
    '- kubeApiserverSha256: got ""; write the binary\'s sha256 as 64 lower-case hex digits',
  ],
])("%s: %j ends the run before anything is changed", async (name, value, problem) => {
  await expect(build({ [name]: value })).rejects.toThrow(
    new pulumi.RunError(`problems in the settings; nothing was changed:\n${problem}`),
  );
});

describe("a stack that has run before stops with the command that keeps what it has used", () => {
  const refusal = (own: object, settings: Record<string, string>) =>
    buildAfter(own, settings).catch(({ message }) => message.replace(/ \\\n +/g, " "));

  test.each([
    [OUTPUTS_OF_0_16, { etcdPrefix: "" }, "--plaintext etcdPrefix=/registry"],
    // A run with --target stores this for an output that waits for a skipped resource.
    [
      { ...OUTPUTS_OF_0_16, adminKubeconfig: pulumi.runtime.unknownValue },
      { etcdPrefix: "" },
      "--plaintext etcdPrefix=/registry",
    ],
    [
      OUTPUTS_OF_0_16,
      { etcdPrefix: "", kubernetesVersion: "" },
      "--plaintext etcdPrefix=/registry --plaintext kubernetesVersion=1.33.4",
    ],
    [
      { ...OUTPUTS_OF_0_16, etcdPrefix: "/example", kubernetesVersion: "1.36.1" },
      { etcdPrefix: "", kubernetesVersion: "" },
      "--plaintext etcdPrefix=/example --plaintext kubernetesVersion=1.36.1",
    ],
  ])("with the outputs %j and the settings %j", async (own, settings, flags) => {
    expect(await refusal(own, settings)).toContain(`\npulumi config set-all ${flags} --stack test --cwd `);
  });

  test("but first says not to share /registry with a real control plane", async () => {
    expect(await refusal(OUTPUTS_OF_0_16, { etcdPrefix: "" })).toMatch(
      /If a real control plane uses this etcd.* write \/example for \/registry.*\npulumi /,
    );
  });
});

describe("the encryption key", () => {
  /** This is how 0.16.0 derived it. */
  const GENERATED = createHash("sha256").update("KEY(credentials-encryption-key)").digest("base64");
  const GIVEN = Buffer.alloc(32, 7).toString("base64");
  const lastWith = (encryptionKey: string) => ({ ...OUTPUTS_OF_0_16, etcdPrefix: "/example", encryptionKey });
  const exportedBy = (graph: Graph) =>
    (graph.exported as { encryptionKey: pulumi.Output<string> }).encryptionKey;

  test.each([
    ["a new stack generates one", {}, "", GENERATED],
    ["a stack of 0.16.0 keeps its own", OUTPUTS_OF_0_16, "", GENERATED],
    ["a stack of 0.16.0 takes its own as the setting", OUTPUTS_OF_0_16, GENERATED, GENERATED],
    ["a new stack takes the setting, even with a line break", {}, `${GIVEN}\r\n`, GIVEN],
    [
      "a stack whose runs have all failed takes the setting",
      { apiServers: [], etcdPrefix: "/example" },
      GIVEN,
      GIVEN,
    ],
    ["the next run takes it again", lastWith(GIVEN), GIVEN, GIVEN],
  ])("%s, and exports it as a secret", async (_, own, encryptionKey, expected) => {
    const graph = await buildAfter(own, { encryptionKey });
    expect(graph.one("kube-apiserver-2-serve").inputs.stdin).toMatchObject({
      value: expect.stringContaining(`secret: ${expected} }`),
    });
    expect(await settled(exportedBy(graph))).toEqual({ isKnown: true, value: expected });
    expect(await pulumi.isSecret(exportedBy(graph))).toBe(true);
  });

  test("is refused, and not shown, if it is in the stack's file as plain text", async () => {
    await expect(build({ encryptionKey: GIVEN }, ETCD_OUTPUTS, {}, [])).rejects.toThrow(
      /:\n- encryptionKey: it is not encrypted in the stack's file; set it again with --secret$/,
    );
  });

  test("is not exported by a run whose last API server fails", async () => {
    const graph = await build({}, ETCD_OUTPUTS, {
      step: ({ name }) => (name === "kube-apiserver-2-serve" ? "failed" : undefined),
    });
    expect(await settled(exportedBy(graph))).toEqual({ isKnown: false });
  });

  test.each([
    ["this release", lastWith(GENERATED)],
    ["0.16.0", OUTPUTS_OF_0_16],
  ])("that has worked in %s is exported even by a run that skips the last API server", async (_, outputs) => {
    const steps: Record<string, Step> = { self: { outputs }, "kube-apiserver-2-serve": "left-out" };
    const graph = await build({}, ETCD_OUTPUTS, { step: ({ name }) => steps[name] });
    expect(await settled(exportedBy(graph))).toEqual({ isKnown: true, value: GENERATED });
  });

  const OTHER = Buffer.alloc(32, 8).toString("base64");
  test.each([
    ["a stack of 0.16.0 gets another", undefined, GIVEN, "remove the setting encryptionKey"],
    ["the generated key is replaced", GENERATED, GIVEN, "remove the setting encryptionKey"],
    ["the setting is removed", GIVEN, undefined, "set encryptionKey to this stack's output"],
    ["the setting is changed", GIVEN, OTHER, "set encryptionKey to this stack's output"],
  ])("a run is refused if %s", (_, encryptionKey, setting, fix) => {
    const last = {
      etcdPrefix: "/example",
      kubernetesVersion: "1.35.2",
      encryptionKey,
      isUnrecorded: !encryptionKey,
    };
    expect(() => chooseEncryptionKey(setting, "KEY(credentials-encryption-key)", last)).toThrow(fix);
  });
});

test("an etcd stack with another contract version is refused before anything is registered", async () => {
  await expect(build({}, { ...ETCD_OUTPUTS, contractVersion: 2 })).rejects.toThrow(
    /^stack organization\/etcd-on-gce\/test: contractVersion: got 2; this reader supports only 1\. /,
  );
});

test("the unit has the flags of Kubernetes The Hard Way", () => {
  const unit = renderUnit({
    address: "10.240.0.10",
    etcdPrefix: "/example",
    etcdServers: ["https://10.240.0.10:2379"],
    serviceCidr: "10.32.0.0/24",
  });
  expect(unit.match(/^ExecStart=.*(\n {2}--.*)*/m)?.[0]).toBe(
    [
      "ExecStart=/usr/local/bin/kube-apiserver",
      "--advertise-address=10.240.0.10",
      "--allow-privileged=true",
      "--authorization-mode=Node,RBAC",
      "--bind-address=0.0.0.0",
      "--client-ca-file=/var/lib/kubernetes/pki/current/client-ca.pem",
      "--enable-admission-plugins=NodeRestriction",
      "--encryption-provider-config=/var/lib/kubernetes/pki/current/encryption.yaml",
      "--etcd-servers=https://10.240.0.10:2379",
      "--etcd-prefix=/example",
      "--etcd-cafile=/var/lib/kubernetes/pki/current/etcd-ca.pem",
      "--etcd-certfile=/var/lib/kubernetes/pki/current/etcd-client.pem",
      "--etcd-keyfile=/var/lib/kubernetes/pki/current/etcd-client-key.pem",
      "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
      "--service-account-key-file=/var/lib/kubernetes/pki/current/service-account-key.pem",
      "--service-account-signing-key-file=/var/lib/kubernetes/pki/current/service-account-key.pem",
      "--service-cluster-ip-range=10.32.0.0/24",
      "--tls-cert-file=/var/lib/kubernetes/pki/current/kubernetes.pem",
      "--tls-private-key-file=/var/lib/kubernetes/pki/current/kubernetes-key.pem",
    ].join(" \\\n  "),
  );
});

test("secrets are encrypted with the key, or the key is used only for reading", () => {
  const text = renderEncryption("KEY", true);
  expect(text).toMatch(/- secretbox: .* secret: KEY .*\n {6}- identity: \{\}\n$/);
  expect(renderEncryption("KEY", false)).toMatch(/- identity: \{\}\n {6}- secretbox: .*\n$/);
});

test("the kubeconfig embeds the CA, the certificate and the key", () => {
  const text = renderKubeconfig("https://10.240.0.10:6443", "CA", "CERT", "KEY");
  expect([...text.matchAll(/(server|data): (\S+)$/gm)].map(([, , value]) => value)).toEqual([
    "https://10.240.0.10:6443",
    "Q0E=",
    "Q0VSVA==",
    "S0VZ",
  ]);
});
