import { join } from "node:path";
import { stringify } from "yaml";
import { CLIENTS_MAY_REACH } from "../e2e/harness/cluster.ts";
import { BUILD_LIMIT_MS } from "../e2e/harness/controlPlane.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import {
  API_VERSION,
  buildKubeadm,
  CONFIG,
  ETCD_DIRECTORY,
  KubeadmNode,
  NODE_ADDRESS,
} from "./harness/kubeadm.ts";

// Runs the real kubeadm with the files and the block from `credentials`, as docs/operate/control-plane.md describes.

const ETCD_FILES = ["ca.pem", "client.pem", "client-key.pem"].map((name) => `${ETCD_DIRECTORY}/${name}`);
/** The checks of the node itself, which has no kubelet, container runtime, tools or /proc. */
const NODE_CHECKS = [
  ...["NumCPU", "Mem", "SystemVerification", "KubeletVersion", "CRI", "ContainerRuntimeVersion"],
  ...["FileExisting-losetup", "FileExisting-mount", "FileExisting-cp"],
  "FileContent--proc-sys-net-ipv4-ip_forward",
];

const lab = new Lab();
const node = new KubeadmNode(lab, "first-node");

beforeAll(buildKubeadm, BUILD_LIMIT_MS);
beforeAll(() => lab.boot());
afterAll(() => node.stopApiServer().finally(() => lab.down()));

/** Gives the node the stack's files, and appends everything that `credentials` prints to kubeadm's configuration. */
async function configureNode(): Promise<void> {
  const { stdout: block } = await lab.must(
    "tool",
    "credentials",
    "--output",
    join(node.root, ETCD_DIRECTORY),
  );
  await node.configure(block);
}

/** A dry run makes every check, but pulls no images. */
const preflight = () =>
  node.kubeadm("init", "phase", "preflight", CONFIG, "--dry-run", `--ignore-preflight-errors=${NODE_CHECKS}`);

describe("with etcd 3.4.10", () => {
  beforeAll(async () => {
    await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: "3.4.10" });
    await configureNode();
  });
  afterAll(() => lab.must("pulumi", "destroy", "--yes", "--skip-preview"));

  test("kubeadm refuses each member, and names the minimum that the manual gives", async () => {
    const { failed, all = "" } = await preflight();
    const refusal = /^\[ERROR ExternalEtcdVersion\].* >= 3\.5\.24\b.*Current version: 3\.4\.10$/;
    expect(all.match(/\[ERROR .*/g)).toEqual(Array(3).fill(expect.stringMatching(refusal)));
    expect(failed).toBe(true);
  });
});

describe("with the recommended release", () => {
  beforeAll(async () => {
    await lab.mustUp({ etcdVersion: RECOMMENDED });
    await configureNode();
  });

  test("kubeadm accepts the cluster", async () => {
    const { failed, all } = await preflight();
    expect(all).not.toMatch(/ERROR|ExternalEtcd/);
    expect(failed).toBe(false);
  });

  test("the API server's manifest has every endpoint, and mounts the three files", async () => {
    await node.writeManifests();
    const { command, volumeMounts } = node.apiServerContainer();
    const { endpoints } = await lab.outputs();
    expect(command).toContain(`--etcd-servers=${endpoints}`);
    expect(volumeMounts.map(({ mountPath }) => mountPath)).toContain(ETCD_DIRECTORY);
  });

  test("the manifest's command starts an API server that stores its objects in the cluster", async () => {
    await node.startApiServer();
    const path = "/api/v1/namespaces/kube-system/configmaps";
    const object = { metadata: { name: "planted" }, data: { colour: "green" } };
    await node.request(path, "--header", "Content-Type: application/json", "--data", JSON.stringify(object));
    expect(await node.get(`${path}/planted`)).toMatchObject(object);
    const { stdout } = await lab.must("etcdctl", "get", "/registry/configmaps/kube-system/planted");
    expect(stdout).toContain("green");
  });

  test("after upload-certs with the same file, a second node downloads the three files", async () => {
    await node.mustKubeadm("init", "phase", "upload-config", "all", CONFIG);
    await node.mustKubeadm("init", "phase", "bootstrap-token", CONFIG);
    const uploaded = await node.mustKubeadm("init", "phase", "upload-certs", "--upload-certs", CONFIG);
    const second = new KubeadmNode(lab, "second-node");
    // Discovery by token needs the controller manager, which signs the cluster's information.
    second.write("/discovery.conf", node.read("/etc/kubernetes/admin.conf"));
    const joinConfiguration = {
      apiVersion: API_VERSION,
      kind: "JoinConfiguration",
      discovery: { file: { kubeConfigPath: "/discovery.conf" } },
      nodeRegistration: second.registration,
      controlPlane: {
        localAPIEndpoint: { advertiseAddress: NODE_ADDRESS },
        certificateKey: /^[0-9a-f]{64}$/m.exec(uploaded)?.[0],
      },
    };
    second.write("/kubeadm.yaml", stringify(joinConfiguration));
    await second.mustKubeadm("join", "phase", "control-plane-prepare", "download-certs", CONFIG);
    for (const file of ETCD_FILES) expect(second.read(file)).toBe(node.read(file));
  });
});
