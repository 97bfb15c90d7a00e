import { execFileSync } from "node:child_process";
import { needs } from "../../needs.ts";
import { setCluster } from "./harness/cluster.ts";
import { ETCD_ENV, type TestNode } from "./harness/node.ts";
import {
  bootstrap,
  converge,
  expectFailure,
  expectSuccess,
  installedNode,
  OTHERS,
} from "./harness/phases.ts";
import { type Authority, type Certificates, makeAuthority } from "./harness/pki.ts";

const { test } = needs("Linux", "root");

const WRITABLE = ["/etc", "/var", "/run", "/tmp", "/opt", "/mnt", "/usr/local"];

let authority: Authority;
let certificates: Certificates;
let node: TestNode;

beforeAll(() => {
  authority = makeAuthority();
  certificates = authority.issue();
});

beforeEach(() => {
  node = installedNode();
});

describe("certificates", () => {
  test("appear in no command's arguments, no output and no other file", () => {
    const secretLines = certificates.key.split("\n").filter((line) => line && !line.startsWith("-----"));
    const found = bootstrap(node, certificates, {}, [], { spyOnAll: true });
    expectSuccess(found);
    setCluster(node);
    // Include a restart, to cover every code path that handles the key.
    node.declare(`${ETCD_ENV}ETCD_PRE_VOTE=true\n`);
    const restarted = converge(node, {}, OTHERS, { spyOnAll: true });
    expectSuccess(restarted);
    expect(node.calls(/^openssl /).length).toBeGreaterThan(3);
    const seen = [found, restarted]
      .flatMap(({ stdout, stderr }) => [stdout, stderr])
      .concat(node.calls())
      .join("\n");
    expect(secretLines.length).toBeGreaterThan(1);
    for (const line of secretLines) {
      expect(seen).not.toContain(line);
      const holders = node.run(["grep", "-rlF", "-e", line, ...WRITABLE]);
      expect(holders.stdout.trim()).toMatch(/^\/etc\/etcd\/pki\/[0-9a-f]{16}\/kubernetes-key\.pem$/);
    }
  });

  describe("are refused, and none is left behind,", () => {
    afterEach(() => {
      expect(node.list("/etc/etcd/pki")).toEqual([]);
      expect(node.calls(/^etcd /)).toEqual([]);
    });

    test("when signed by a CA that the image trusts but the cluster does not", () => {
      const input = certificates.ca;
      const hash = execFileSync("openssl", ["x509", "-noout", "-subject_hash"], { input, encoding: "utf8" });
      node.write(`/etc/ssl/certs/${hash.trim()}.0`, input);
      const mixed = { ...certificates, ca: makeAuthority("Other").ca };
      expectFailure(bootstrap(node, mixed), "unable to get local issuer certificate");
    });
  });
});
