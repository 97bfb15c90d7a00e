import * as pulumi from "@pulumi/pulumi";
import { build, commandsBefore } from "./build.ts";
import type { Graph } from "./mocks.ts";

// These tests state the rules that the resources must follow. The snapshots in declared/ have every value.

describe("the default cluster", () => {
  let graph: Graph;
  beforeAll(async () => {
    graph = await build();
  });

  test("has phases that depend only on their own member, and membership on all", () => {
    const waitsFor = (name: string) => commandsBefore(graph, name);
    expect(waitsFor("member-1-install")).toEqual([]);
    expect(waitsFor("member-1-bootstrap")).toEqual(["member-1-install"]);
    expect(waitsFor("member-1-converge")).toEqual(["member-1-bootstrap"]);
    expect(waitsFor("etcd-membership")).toEqual([0, 1, 2].map((i) => `member-${i}-converge`));
    for (const i of [0, 1, 2]) {
      expect(waitsFor(`controller-${i}`)).toEqual([]);
      expect(waitsFor(`controller-${i}-data`)).toEqual([]);
    }
  });

  test("boots VMs while the firewall and NAT are created, and install waits for both", () => {
    const network = ["etcd-network-ssh", "etcd-network-etcd", "etcd-network-api", "etcd-network-nat"];
    for (const i of [0, 1, 2]) {
      const [vm, install] = [`controller-${i}`, `member-${i}-install`].map(
        (name) => graph.optionsOf(name).dependencies,
      );
      expect(vm?.filter((name) => network.includes(name))).toEqual([]);
      expect(install).toEqual(expect.arrayContaining(network));
    }
  });

  test("creates certificates and keys without waiting for Google Cloud or a node", () => {
    const slow = graph.resources.filter(({ type }) => /^(gcp|command):/.test(type)).map(({ name }) => name);
    const pki = graph.resources.filter(({ type }) => type.startsWith("tls:"));
    expect(pki.length).toBeGreaterThan(10);
    for (const { name } of pki)
      expect([name, graph.optionsOf(name).dependencies.filter((other) => slow.includes(other))]).toEqual([
        name,
        [],
      ]);
  });

  test("bootstraps a new cluster only on create, never on update", () => {
    const { create, update } = graph.one("member-1-bootstrap").inputs;
    expect(create).toContain('"mode": "create"');
    expect(create).toContain('"founders": "controller-0,controller-1,controller-2"');
    expect(update).toContain('"mode": "update"');
    expect(update).toContain('"founders": ""');
  });

  test("never changes the founders record, and deletes it after the data disks", async () => {
    expect((await build({}, {})).optionsOf("etcd-founders").ignoreChanges).toEqual(["input"]);
    expect(graph.optionsOf("controller-0-data").dependencies).toContain("etcd-founders");
  });

  test("keeps other members' outputs out of a member's commands, so that one change does not rerun them all", () => {
    for (const i of [0, 1, 2]) {
      for (const phase of ["install", "bootstrap", "converge"]) {
        const text = JSON.stringify(graph.one(`member-${i}-${phase}`).inputs);
        for (const other of [0, 1, 2].filter((o) => o !== i))
          expect(text).not.toContain(`id-of-controller-${other}`);
        expect(text).toContain(`id-of-controller-${i}`);
      }
    }
  });

  test("sends another backup interval to converge, and changes nothing that would restart a member", async () => {
    const often = await build({ backupIntervalMinutes: "15" });
    const converge = (of: Graph) => String(of.one("member-0-converge").inputs.create);
    expect(converge(often)).toContain('"interval": "15"');
    expect(converge(often).replace('"interval": "15"', '"interval": "60"')).toBe(converge(graph));
  });

  test("uses no delete script, triggers or environment in its commands", () => {
    for (const { inputs } of graph.byType(":Command")) {
      expect(inputs.delete).toBeUndefined();
      expect(inputs.triggers).toBeUndefined();
      expect(inputs.environment).toBeUndefined();
      expect(inputs.addPreviousOutputInEnv).toBe(false);
    }
  });

  test("pins each node's host key in every connection", () => {
    for (const i of [0, 1, 2]) {
      for (const phase of ["install", "bootstrap", "converge"]) {
        expect(graph.one(`member-${i}-${phase}`).inputs.connection).toMatchObject({
          value: { hostKey: `ssh-ed25519 PUBLIC(controller-${i}-host-key)` },
        });
      }
    }
  });

  test("puts keys on stdin as a secret and nowhere else in a command", () => {
    for (const { name, inputs } of graph.byType(":Command")) {
      const { stdin, connection, ...rest } = inputs as Record<string, unknown>;
      expect(JSON.stringify(rest)).not.toContain("KEY(");
      expect(isSecret(connection)).toBe(true);
      if (name.endsWith("-bootstrap")) expect(isSecret(stdin)).toBe(true);
      else expect(JSON.stringify(stdin ?? "")).not.toContain("KEY(");
    }
  });

  test("opens nothing to the world", () => {
    const rules = graph.byType(":Firewall").map(({ name, inputs }) => ({
      name,
      ports: (inputs.allows as { ports: string[] }[]).flatMap((a) => a.ports),
      ranges: inputs.sourceRanges,
      tags: inputs.sourceTags,
    }));
    expect(rules).toEqual([
      { name: "etcd-network-etcd", ports: ["2379", "2380"], ranges: undefined, tags: ["controller"] },
      {
        name: "etcd-network-ssh",
        ports: ["22"],
        ranges: ["35.235.240.0/20", "10.240.0.0/24"],
        tags: undefined,
      },
      {
        name: "etcd-network-api",
        ports: ["6443"],
        ranges: ["10.240.0.0/24", "10.200.0.0/16"],
        tags: undefined,
      },
    ]);
    expect(graph.byType(":RouterNat")).toHaveLength(1);
  });

  test("opens only the client port to API servers, and only the metrics port to scrapers", async () => {
    const opened = await build({ apiServerSourceRanges: "10.1.0.0/24", metricsSourceRanges: "10.2.0.0/24" });
    const allowedFrom = (range: string) =>
      opened
        .byType(":Firewall")
        .filter(({ inputs }) => (inputs.sourceRanges as string[] | undefined)?.includes(range))
        .flatMap(({ inputs }) => inputs.allows);
    expect(allowedFrom("10.1.0.0/24")).toEqual([{ protocol: "tcp", ports: ["2379"] }]);
    expect(allowedFrom("10.2.0.0/24")).toEqual([{ protocol: "tcp", ports: ["2381"] }]);
  });

  test("avoids the property that would replace a VM when its startup script changes", () => {
    for (const { inputs } of graph.byType(":Instance")) {
      expect(inputs.metadataStartupScript).toBeUndefined();
      expect(inputs.metadata).toMatchObject({
        "enable-oslogin": "FALSE",
        "block-project-ssh-keys": "TRUE",
        "serial-port-enable": "FALSE",
        "disable-https-mds-setup": "TRUE",
      });
      expect((inputs.serviceAccount as { scopes: string[] }).scopes).not.toContain(
        "https://www.googleapis.com/auth/cloud-platform",
      );
    }
  });

  test("has a parent for everything, and replaces named GCE resources and phases delete-first, except the network", () => {
    for (const { name, type } of graph.resources) {
      // The reference to the stack's own outputs is read, not created.
      if (/:(EtcdCluster|StackReference)$/.test(type)) continue;
      expect([name, graph.optionsOf(name).parent]).not.toEqual([name, ""]);
      if (/^(gcp:compute\/|command:)/.test(type))
        expect([name, graph.optionsOf(name).deleteBeforeReplace]).toEqual([
          name,
          !/:(Network|Subnetwork)$/.test(type),
        ]);
    }
  });
});

test("a CA generation keeps its key and its expiry when settings change", async () => {
  const graph = await build();
  expect(graph.optionsOf("etcd-pki-ca-1-key").ignoreChanges).toEqual(["algorithm", "ecdsaCurve", "rsaBits"]);
  expect(graph.optionsOf("etcd-pki-ca-1").ignoreChanges).toEqual(["validityPeriodHours"]);
});

test.each([3, 5, 7])("%i controllers", async (count) => {
  const graph = await build({ controllerCount: String(count) });
  expect(graph.byType(":Instance")).toHaveLength(count);
  expect(graph.byType(":Command")).toHaveLength(3 * count + 1);
});

test("a VM is replaced when its data disk is, or when its boot disk size or machine lineage changes", async () => {
  const graph = await build({ machineType: "c3-standard-4", dataDiskType: "hyperdisk-balanced" });
  expect(graph.optionsOf("controller-1")).toMatchObject({
    replaceWith: ["controller-1-data"],
    replaceOnChanges: ["bootDisk.initializeParams.size"],
    replacementTrigger: "c3",
  });
});

test("labels go on the VMs, disks and addresses, and an empty map is omitted", async () => {
  const labelled = async (raw: Record<string, string>) => {
    const graph = await build({ sshReach: "external", sshSourceRanges: '["203.0.113.0/24"]', ...raw });
    const own = [...graph.byType(":Address"), ...graph.byType(":Disk"), ...graph.byType(":Instance")];
    const boot = graph
      .byType(":Instance")
      .map(({ inputs }) => (inputs.bootDisk as { initializeParams: { labels?: unknown } }).initializeParams);
    return [...own.map(({ inputs }) => inputs), ...boot].map(({ labels }) =>
      JSON.stringify(labels)?.replace(/"etcd-(vm-fingerprint|stack)":"[0-9a-f]{16}",?/g, ""),
    );
  };
  expect(await labelled({ labels: '{"team":"x"}' })).toEqual(Array(15).fill('{"team":"x"}'));
  expect((await labelled({})).filter((labels) => labels === undefined)).toHaveLength(9);
});

test("every connection goes through the bastion, with its host key pinned", async () => {
  const hostKey = `ssh-ed25519 ${"A".repeat(68)}`;
  const graph = await build({
    sshReach: "bastion",
    bastion: JSON.stringify({ host: "b.example", user: "ops", hostKey }),
  });
  expect(graph.one("member-0-install").inputs.connection).toMatchObject({
    value: { proxy: { host: "b.example", port: 22, user: "ops", hostKey }, perDialTimeout: 5 },
  });
  expect(graph.byType(":Command")).toHaveLength((await build()).byType(":Command").length);
});

test("deletion protection covers the active CA's key, but not what a rotation or a reissue replaces", async () => {
  const protectedIn = ({ options }: Graph) =>
    [...options].flatMap(([name, { protect }]) => (protect && name.includes("-pki-") ? [name] : []));
  const rotating = { caTrusted: "[1,2]", caActive: "2" };
  expect(protectedIn(await build({ ...rotating, deletionProtection: "true" }))).toEqual([
    "etcd-pki-ca-2-key",
  ]);
  expect(protectedIn(await build({ ...rotating, deletionProtection: "false" }))).toEqual([]);
});

test("deletion protection is on by default, in both Compute Engine and Pulumi", async () => {
  const graph = await build();
  expect(graph.one("controller-0").inputs.deletionProtection).toBe(true);
  expect(graph.optionsOf("controller-0").protect).toBe(true);
  expect(graph.optionsOf("controller-0-data").protect).toBe(true);
});

test("two trusted CA generations form a bundle, and the active one signs", async () => {
  const graph = await build({ caTrusted: "[2, 1]", caActive: "2" });
  expect(graph.one("etcd-pki-controller-0").inputs.caCertPem).toBe("CERT(etcd-pki-ca-2)\n");
  const stdin = graph.one("member-0-bootstrap").inputs.stdin as { value: string };
  expect(stdin.value).toContain("=== ca.pem\nCERT(etcd-pki-ca-1)\nCERT(etcd-pki-ca-2)\n=== kubernetes.pem\n");
});

function isSecret(value: unknown): boolean {
  return (
    (value as Record<string, unknown>)?.[pulumi.runtime.specialSigKey] === pulumi.runtime.specialSecretSig
  );
}

test("credentials in the mirror's URL appear only on a secret stdin", async () => {
  const graph = await build({ etcdDownloadBaseUrl: "https://u:gehe%22im42@mirror/etcd" });
  const told = JSON.stringify(graph.resources.map(({ name, inputs }) => ({ name, ...inputs, stdin: "" })));
  expect(told).not.toMatch(/gehe/);
  const [install] = graph.byType(":Command").filter(({ name }) => name === "member-0-install");
  const stdin = JSON.stringify(install?.inputs.stdin);
  expect(stdin).toContain("https://mirror/etcd/v3.4.10/");
  expect(stdin.match(/gehe/g)).toHaveLength(1);
});
