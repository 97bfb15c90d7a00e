import type { Lab } from "./lab.ts";

/** The member IDs from Kubernetes The Hard Way, by controller. etcd hashes them from the peer URLs and the token. */
export const SEED_IDS = ["f98dc20bce6225a0", "ffed16798470cab5", "3a57933972cb5131"];

/** Settings that let a test's clients reach the members; see {@link Workload}. */
export const CLIENTS_MAY_REACH = { "apiServerSourceRanges[0]": "10.240.0.1/32" };

/** Returns an etcdctl command line for a controller's shell, with these addresses as endpoints. */
export function etcdctlFor(addresses = ["127.0.0.1"]): string {
  const tls = "--cacert=/etc/etcd/ca.pem --cert=/etc/etcd/kubernetes.pem --key=/etc/etcd/kubernetes-key.pem";
  return `etcdctl ${tls} --endpoints=${addresses.map((address) => `https://${address}:2379`).join()}`;
}

/** Queries the live cluster through its controllers. */
export class Cluster {
  private readonly lab: Lab;
  constructor(lab: Lab) {
    this.lab = lab;
  }

  /** Returns the member IDs by name, sorted by name. */
  async memberIds(askOn = "controller-0"): Promise<Record<string, string>> {
    const { stdout } = await this.lab.must("etcdctl", `@${askOn}`, "member", "list");
    const rows = stdout
      .trim()
      .split("\n")
      .map((line) => line.split(", "));
    const entries = rows.map(([id = "", , name = ""]) => [name, id] as const);
    return Object.fromEntries(entries.sort(([a], [b]) => a.localeCompare(b)));
  }

  async clusterId(askOn = "controller-0"): Promise<string> {
    const { stdout } = await this.lab.must("etcdctl", `@${askOn}`, "endpoint", "status", "-w", "fields");
    return /"ClusterID" : (\d+)/.exec(stdout)?.[1] ?? "";
  }

  /** Raft's term, which rises with each election. */
  async raftTerm(askOn = "controller-0"): Promise<number> {
    const fields = await this.lab.onHost(askOn, "sh", "-c", `${etcdctlFor()} endpoint status -w fields`);
    return Number(/"RaftTerm" : (\d+)/.exec(fields)?.[1]);
  }

  /** The version that each controller's etcd runs. */
  versions(hosts: readonly string[]): Promise<string[]> {
    const ask =
      "curl -s http://127.0.0.1:2381/metrics | sed -n 's/^etcd_server_version{server_version=\"\\(.*\\)\"} 1/\\1/p'";
    return Promise.all(hosts.map((host) => this.lab.onHost(host, "sh", "-c", ask)));
  }

  /** Returns the name of the leader's controller. */
  async leader(hosts: readonly string[]): Promise<string> {
    const ask = "curl -s http://127.0.0.1:2381/metrics | sed -n 's/^etcd_server_is_leader //p'";
    const answers = await Promise.all(hosts.map((host) => this.lab.onHost(host, "sh", "-c", ask)));
    const leader = hosts[answers.indexOf("1")];
    if (!leader) throw new Error("no one leads");
    return leader;
  }

  /**
   * Identifies each etcd process, to detect restarts. The start time is included because a rebooted VM may reuse the
   * PID.
   */
  pids(hosts: readonly string[]): Promise<string[]> {
    const show = ["systemctl", "show", "etcd", "-p", "MainPID,ExecMainStartTimestampMonotonic", "--value"];
    return Promise.all(hosts.map((host) => this.lab.onHost(host, ...show)));
  }

  /** Returns the ETCD_* environment variables of a controller's running etcd process. */
  async flags(host: string): Promise<string[]> {
    const read = "tr '\\0' '\\n' </proc/$(systemctl show etcd -p MainPID --value)/environ";
    return (await this.lab.onHost(host, "sh", "-c", read)).split("\n").filter((line) => /^ETCD_/.test(line));
  }

  /** Returns the SHA-256 of the certificate that a controller serves on a port. */
  served(host: string, ip: string, port: number): Promise<string> {
    const pki = "-cert /etc/etcd/kubernetes.pem -key /etc/etcd/kubernetes-key.pem";
    const ask = `openssl s_client -connect ${ip}:${port} ${pki} </dev/null 2>/dev/null | openssl x509 -outform DER | sha256sum`;
    return this.lab.onHost(host, "sh", "-c", ask);
  }

  /** Expects `count` members, all of them healthy and listed in the outputs. */
  async expectMembers(count: number): Promise<void> {
    const names = controllers(count);
    expect(Object.keys(await this.memberIds())).toEqual(names);
    const { output } = await this.lab.must("etcdctl", "endpoint", "health", "--cluster");
    expect(output.match(/is healthy/g)).toHaveLength(count);
    expect(((await this.lab.outputs()).endpoints as string[]).length).toBe(count);
  }

  /** Expects that `verify` finds everything as declared, and that it has checked all that it can. */
  async expectAsDeclared(): Promise<void> {
    const { status, output } = await this.lab.run("verify");
    expect([status, output]).toEqual([0, expect.stringMatching(/^Everything .*is as declared\.$/m)]);
    // A row for which the stack has no resources is not checked either, as the network's is with an existing subnet.
    expect(output).not.toMatch(/^Not checked: (?!IAM: |.*manages no such resources$)/m);
  }

  /** Deletes a controller's VM outside Pulumi, even if it is protected, and optionally its data disk. */
  async loseVm(host: string, withData = false): Promise<void> {
    const zone = `zones/${zoneOf(host)}`;
    await this.lab.api("POST", `${zone}/instances/${host}/setDeletionProtection?deletionProtection=false`);
    await this.lab.api("DELETE", `${zone}/instances/${host}`);
    if (withData) await this.lab.api("DELETE", `${zone}/disks/${host}-etcd-data`);
  }

  /** Writes until etcd reaches the smallest allowed quota. If `key` contains `$i`, each write uses a new key. */
  async fillDatabase(key: string): Promise<void> {
    const put = `head -c 1000000 /dev/urandom | base64 -w0 | ${etcdctlFor()} put ${key}`;
    const loop = `for i in $(seq 90); do ${put} 2>&1 || exit 0; done | tail -n1`;
    const output = await this.lab.onHost("controller-0", "bash", "-c", `set -o pipefail; ${loop}`);
    expect(output).toContain("mvcc: database space exceeded");
  }

  /** Writes `count` keys of 1 MB each, starting with `key-0`. */
  async writeMegabytes(count: number): Promise<void> {
    const put = `head -c 1000000 /dev/urandom | ${etcdctlFor()} put key-$i >/dev/null`;
    for (let from = 0; from < count; from += 50) {
      const loop = `for i in $(seq ${from} ${Math.min(from + 50, count) - 1}); do ${put}; done`;
      await this.lab.onHost("controller-0", "bash", "-c", `set -e -o pipefail; ${loop}`);
    }
  }

  /** Lists the snapshots that a controller saved before changes. Each name has the time it was taken. */
  async snapshots(host: string): Promise<string[]> {
    const list = await this.lab.onHost(host, "sh", "-c", "ls /mnt/disks/etcd/snapshots 2>/dev/null || true");
    return list.split("\n").filter((name) => name !== "");
  }
}

/** A controller's internal address. */
export function addressOf(host: string): string {
  return `10.240.0.1${host.split("-")[1]}`;
}

/** A controller's zone, with the default `zones`. */
export function zoneOf(host: string): string {
  return `us-west1-${"abc"[Number(host.split("-")[1]) % 3]}`;
}

/** Returns the names of the first `count` controllers. */
export function controllers(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `controller-${index}`);
}
