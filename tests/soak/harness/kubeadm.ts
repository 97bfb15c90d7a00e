import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { parse, stringify } from "yaml";
import type { Lab } from "../../e2e/harness/lab.ts";
import type { TextProcess } from "../../e2e/harness/textProcess.ts";
import { ROOT } from "./laptop.ts";

const STEP = join(ROOT, "lab/toolchain/steps/kubernetes.sh");
export const API_VERSION = "kubeadm.k8s.io/v1beta4";
export const CONFIG = "--config=/kubeadm.yaml";
export const ETCD_DIRECTORY = "/etc/kubernetes/etcd";
/** The address that programs in the lab's network have in the cluster's subnet. */
export const NODE_ADDRESS = "10.240.0.1";
/** Keeps this machine's KUBECONFIG and proxy from the node's programs. A proxy is unreachable from the lab. */
const OWN_ENVIRONMENT = { env: { PATH: process.env.PATH }, extendEnv: false };

/** The parts of the API server's static pod that the tests read. */
interface ApiServerContainer {
  readonly command: readonly string[];
  readonly volumeMounts: readonly { readonly mountPath: string }[];
}

/** Builds the program if necessary, and returns its path. */
async function binary(program: string): Promise<string> {
  await execa(STEP, ["make", program]);
  return (await execa(STEP, ["path", program])).stdout;
}

/** Builds the programs of a {@link KubeadmNode} if necessary. The caller sets the time limit. */
export async function buildKubeadm(): Promise<void> {
  for (const program of ["kube-apiserver", "kubeadm"]) await binary(program);
}

/**
 * A control plane node without a kubelet or a container runtime. kubeadm writes to /etc/kubernetes and runs the tools
 * that it finds, so it runs in the lab's network, with an otherwise empty directory as its root.
 */
export class KubeadmNode {
  private readonly lab: Lab;
  readonly root: string;
  /** The `nodeRegistration` of its configuration. Nothing listens on that socket, so kubeadm can reach no runtime. */
  readonly registration: object;
  private apiServer: TextProcess | undefined;

  constructor(lab: Lab, name: string) {
    this.lab = lab;
    this.root = join(lab.dir, name);
    this.registration = { name, criSocket: "unix:///no-runtime.sock" };
  }

  read(path: string): string {
    return readFileSync(join(this.root, path), "utf8");
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), text, { mode: 0o600 });
  }

  /** Runs kubeadm, and returns its result even if it fails. */
  async kubeadm(...args: string[]): Promise<Awaited<TextProcess>> {
    const argv = [await binary("kubeadm"), `--rootfs=${this.root}`, ...args];
    return this.lab.inNetwork(argv, { ...OWN_ENVIRONMENT, all: true, reject: false });
  }

  /** @throws Error with the output unless kubeadm succeeds. */
  async mustKubeadm(...args: string[]): Promise<string> {
    const { failed, all = "" } = await this.kubeadm(...args);
    if (failed) throw new Error(`kubeadm ${args.join(" ")} failed:\n${all}`);
    return all;
  }

  /** Writes the file for {@link CONFIG}. @param etcdBlock is everything that `credentials` prints. */
  async configure(etcdBlock: string): Promise<void> {
    const init = stringify({
      apiVersion: API_VERSION,
      kind: "InitConfiguration",
      localAPIEndpoint: { advertiseAddress: NODE_ADDRESS },
      nodeRegistration: this.registration,
    });
    const cluster = stringify({
      apiVersion: API_VERSION,
      kind: "ClusterConfiguration",
      // Without a version, kubeadm asks the internet for the newest one.
      kubernetesVersion: (await this.mustKubeadm("version", "--output=short")).trim(),
      controlPlaneEndpoint: `${NODE_ADDRESS}:6443`,
    });
    this.write("/kubeadm.yaml", `${init}---\n${cluster}${etcdBlock}\n`);
  }

  /** Runs the phases of `kubeadm init` that an API server needs. */
  async writeManifests(): Promise<void> {
    for (const phase of ["certs", "kubeconfig", "control-plane"])
      await this.mustKubeadm("init", "phase", phase, "all", CONFIG);
  }

  apiServerContainer(): ApiServerContainer {
    return parse(this.read("/etc/kubernetes/manifests/kube-apiserver.yaml")).spec.containers[0];
  }

  /** Runs the manifest's command, with its paths moved into the node's directory, and waits until the API server is ready. */
  async startApiServer(): Promise<void> {
    const [program = "", ...flags] = this.apiServerContainer().command;
    const flagsInRoot = flags.map((flag) => flag.replace("=/", `=${this.root}/`));
    this.apiServer = this.lab.inNetwork([await binary(program), ...flagsInRoot], OWN_ENVIRONMENT);
    const ready = this.request("/readyz", "--retry", "120", "--retry-delay", "1", "--retry-all-errors");
    await Promise.race([ready, this.apiServer]);
  }

  async stopApiServer(): Promise<void> {
    this.apiServer?.kill("SIGKILL");
    await this.apiServer?.catch(() => undefined);
  }

  async get(path: string): Promise<unknown> {
    return JSON.parse(await this.request(path));
  }

  /** Sends a request to the API server with kubeadm's super-admin.conf. @param flags are passed to curl. */
  async request(path: string, ...flags: string[]): Promise<string> {
    const { clusters, users } = parse(this.read("/etc/kubernetes/super-admin.conf"));
    const [{ cluster }, { user }] = [clusters[0], users[0]];
    const tls = Object.entries<string>({
      cacert: cluster["certificate-authority-data"],
      cert: user["client-certificate-data"],
      key: user["client-key-data"],
    }).flatMap(([flag, data]) => {
      this.write(`/curl/${flag}.pem`, Buffer.from(data, "base64").toString());
      return [`--${flag}`, join(this.root, `/curl/${flag}.pem`)];
    });
    const curl = ["curl", "-fsS", "--noproxy", "*", ...tls, ...flags, `${cluster.server}${path}`];
    return (await this.lab.inNetwork(curl)).stdout;
  }
}
