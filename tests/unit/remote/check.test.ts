import { checkInput } from "../../../cli/verify/runChecks.ts";
import { readAnswer, requestScript } from "../../../client/controller.ts";
import { sentFiles } from "../../../components/resources/sentFiles.ts";
import { NODE_LIB_DIR } from "../../../core/controller/layout.ts";
import { needs } from "../../needs.ts";
import { declaredMembers } from "./harness/cluster.ts";
import { asTemplate, ETCD_ENV, type TestNode } from "./harness/node.ts";
import { LISTENING, runningNode, VERSION } from "./harness/phases.ts";
import { type Certificates, makeAuthority } from "./harness/pki.ts";

const { test } = needs("Linux", "root");

/** Tests the checks that `verify` runs on a node. */

let certificates: Certificates;
let running: TestNode;
let node: TestNode;

beforeAll(() => {
  certificates = makeAuthority().issue();
  running = asTemplate(runningNode(certificates));
  running.write("/fake/mirror/id", "100\n");
  running.write("/var/lib/etcd/member/snap/db", "its data");
  running.write("/fake/version", `{"etcdserver":"${VERSION}","etcdcluster":"3.4.0"}`);
  running.run(["chown", "etcd:etcd", "/var/lib/etcd"]);
});

beforeEach(() => {
  node = running.copy();
});

/** The part of `install` that the template lacks. Routing rules do not outlast a run. */
const HARDEN = `cd ${NODE_LIB_DIR} && python3 -Bc 'from host.harden import *
put_metadata_unit()
close_metadata("", True)
harden_sshd("")'`;

/** Each difference, by its check, after a shell command has changed the node. */
function differences(change = "true"): string[] {
  const input = checkInput({
    controller: node.name,
    ip: node.ip,
    instanceId: "100",
    version: VERSION,
    sha256: running.read(`/opt/etcd/v${VERSION}/SHA256`).trim(),
    initialCluster: declaredMembers(),
    files: sentFiles(ETCD_ENV),
    certificates,
    install: "member-0-install",
  });
  const { stdout, stderr } = node.run(["bash", "-c", `${HARDEN} && ${change} && bash -s`], {
    stdin: requestScript("check", input),
    listening: LISTENING,
  });
  expect(stderr).toBe("");
  return Object.entries(readAnswer("check", stdout).differences).flatMap(([check, found]) =>
    found.map(([, what]) => `${check}: ${what}`),
  );
}

test("a node that matches its settings has no differences", () => {
  expect(differences()).toEqual([]);
});

test("a routing rule that was deleted from the kernel is a difference", () => {
  expect(differences("ip rule del pref 91")).toEqual(["hardening: routing rule 91 for the metadata server"]);
});
