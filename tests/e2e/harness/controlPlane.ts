import { mkdtempSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { z } from "zod";
import { type Lab, type Ran, UP } from "./lab.ts";
import type { TextProcess } from "./textProcess.ts";

const ROOT = resolve(import.meta.dirname, "../../..");

const Outputs = z.object({ apiServers: z.array(z.string()), adminKubeconfig: z.string() });

/** The lab's stand-in for dl.k8s.io. */
export const MIRROR = "http://10.240.0.1:8701/kubernetes";

/** kube-apiserver is built from its Go modules, once for each machine. */
export const BUILD_LIMIT_MS = 3_600_000;

/** Adds kube-apiserver to the lab's mirror if necessary, and returns the settings that select it. The caller sets the time limit. */
export async function buildKubeApiserver(): Promise<{
  kubernetesVersion: string;
  kubeApiserverSha256: string;
}> {
  const { stdout } = await execa(join(ROOT, "lab/bin/lab"), ["build", "kube-apiserver"], { cwd: ROOT });
  const [, kubernetesVersion = "", kubeApiserverSha256 = ""] =
    /(\S+) is in the mirror: sha256 (\w{64})/.exec(stdout) ?? [];
  return { kubernetesVersion, kubeApiserverSha256 };
}

/** What {@link ApiClient} observed. */
const Summary = z.object({
  created: z.number(),
  failedOver: z.number(),
  refusedByAll: z.array(z.string()),
  longestGapMs: z.number(),
  listed: z.number(),
  missing: z.array(z.string()),
});

/** The stack of examples/control-plane in a lab. */
export class ControlPlane {
  private readonly lab: Lab;
  readonly project: string;
  /** @param project the example's directory, which may be that of an earlier release. */
  constructor(lab: Lab, project = join(ROOT, "examples/control-plane")) {
    this.lab = lab;
    this.project = project;
  }

  /** Builds kube-apiserver if necessary, and sets the required settings. */
  async build(): Promise<void> {
    await this.set({ etcdPrefix: "/example", ...(await buildKubeApiserver()) });
  }

  async set(settings: Record<string, string>): Promise<void> {
    for (const [name, value] of Object.entries(settings)) {
      await this.lab.must(
        "pulumi",
        "-C",
        this.project,
        "config",
        "set",
        `control-plane:${name}`,
        "--",
        value,
      );
    }
  }

  up(): Promise<Ran> {
    return this.lab.run(...UP, "-C", this.project);
  }

  async mustUp(): Promise<string> {
    const { status, output } = await this.up();
    if (status !== 0) throw new Error(output);
    return output;
  }

  async outputs(): Promise<z.infer<typeof Outputs>> {
    const ask = ["pulumi", "-C", this.project, "stack", "output", "--json", "--show-secrets"];
    const { stdout } = await this.lab.quietly(...ask);
    return Outputs.parse(JSON.parse(stdout));
  }
}

/** Sends API requests continuously, using only the control plane's outputs. */
export class ApiClient {
  private readonly lab: Lab;
  private readonly controlPlane: ControlPlane;
  private readonly dir: string;
  private readonly server: string;
  private readonly process: TextProcess;
  private constructor(
    lab: Lab,
    controlPlane: ControlPlane,
    dir: string,
    server: string,
    process: TextProcess,
  ) {
    this.lab = lab;
    this.controlPlane = controlPlane;
    this.dir = dir;
    this.server = server;
    this.process = process;
  }

  static async start(lab: Lab, controlPlane: ControlPlane): Promise<ApiClient> {
    const dir = mkdtempSync(join(lab.dir, "api-client-"));
    const { apiServers } = await refresh(controlPlane, dir);
    const argv = [join(import.meta.dirname, "apiClient.ts"), dir, ...apiServers];
    const child = lab.inNetwork(["node", ...argv], { cwd: ROOT, stdin: "pipe", reject: false });
    return new ApiClient(lab, controlPlane, dir, apiServers[0] ?? "", child);
  }

  /** Creates an object, as the administrator. */
  async create(path: string, object: unknown): Promise<void> {
    await this.ask(path, "--header", "Content-Type: application/json", "--data", JSON.stringify(object));
  }

  /** Sends a request to the first API server as the administrator. @param flags are passed to curl. */
  async ask(path: string, ...flags: string[]): Promise<string> {
    const pem = (name: string) => join(this.dir, `${name}.pem`);
    const tls = ["--cacert", pem("ca"), "--cert", pem("admin"), "--key", pem("admin-key")];
    return (await this.lab.inNetwork(["curl", "-fsS", ...tls, ...flags, `${this.server}${path}`])).stdout;
  }

  /** Gives the client the current CA and certificate. */
  async refresh(): Promise<void> {
    await refresh(this.controlPlane, this.dir);
  }

  /** Stops the client and returns its summary. @throws Error with its output if it failed. */
  async stop(): Promise<z.infer<typeof Summary>> {
    this.process.stdin?.end();
    const { exitCode, stdout, stderr } = await this.process;
    if (exitCode !== 0) throw new Error(`the API client exited with code ${exitCode}:\n${stderr}`);
    return Summary.parse(JSON.parse(stdout));
  }
}

async function refresh(controlPlane: ControlPlane, dir: string): Promise<z.infer<typeof Outputs>> {
  const outputs = await controlPlane.outputs();
  const pem = (key: string) =>
    Buffer.from(new RegExp(`${key}: (\\S+)`).exec(outputs.adminKubeconfig)?.[1] ?? "", "base64");
  const files = {
    "ca.pem": "certificate-authority-data",
    "admin.pem": "client-certificate-data",
    "admin-key.pem": "client-key-data",
  };
  for (const [file, key] of Object.entries(files)) writeFileSync(join(dir, file), pem(key), { mode: 0o600 });
  return outputs;
}
