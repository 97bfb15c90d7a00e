import { readStackExport } from "../../../core/stackExport.ts";
import type { Lab } from "./lab.ts";

/** The source range of Pulumi's connections to public addresses. */
export const ENGINE_RANGE = "192.0.2.1/32";
const ZONE = "zones/us-west1-a";
const USER = "jump";
/** The startup script from docs/operate/networks-and-ssh.md. It also creates the user, and host keys, which the lab's images lack. */
const STARTUP = [
  "#!/bin/sh",
  "ssh-keygen -A",
  `useradd --create-home --shell /usr/sbin/nologin --password '*' ${USER}`,
  "echo 'ChannelTimeout direct-tcpip=1m' >/etc/ssh/sshd_config.d/10-channels.conf",
  "echo 'net.ipv4.tcp_syn_retries = 2' >/etc/sysctl.d/10-dials.conf",
  "sysctl --load /etc/sysctl.d/10-dials.conf",
  "systemctl reset-failed ssh",
  "systemctl restart ssh",
].join("\n");

/** Lets the deploy key forward connections to the controllers, and do nothing else on the bastion. */
export async function addDeployKey(lab: Lab): Promise<void> {
  const key = readStackExport(await lab.plainState()).find(({ name }) => name === "etcd-deploy-key");
  const targets = [10, 11, 12, 13, 14, 15, 16].map((host) => `permitopen="10.240.0.${host}:22"`);
  const line = `restrict,port-forwarding,${targets.join(",")} ${String(key?.outputs.publicKeyOpenssh).trim()}`;
  const script = `mkdir -p ~${USER}/.ssh && echo "$0" >~${USER}/.ssh/authorized_keys`;
  await lab.onHost("bastion", "sh", "-c", script, line);
}

/**
 * Creates a bastion in the cluster's subnet as docs/operate/networks-and-ssh.md describes, and returns its settings. It
 * accepts no key until {@link addDeployKey} has run.
 */
export async function makeBastion(lab: Lab): Promise<Record<string, string>> {
  const network = "projects/etcd-lab/global/networks/kubernetes-the-hard-way";
  const made = [
    await lab.api("POST", "global/firewalls", {
      name: "bastion-ssh",
      network,
      direction: "INGRESS",
      allowed: [{ IPProtocol: "tcp", ports: ["22"] }],
      sourceRanges: [ENGINE_RANGE],
      targetTags: ["bastion"],
    }),
    await lab.api("POST", `${ZONE}/instances`, {
      name: "bastion",
      machineType: `${ZONE}/machineTypes/e2-small`,
      disks: [
        {
          boot: true,
          autoDelete: true,
          initializeParams: { sourceImage: "projects/debian-cloud/global/images/family/debian-12" },
        },
      ],
      networkInterfaces: [
        {
          subnetwork: "projects/etcd-lab/regions/us-west1/subnetworks/kubernetes",
          networkIP: "10.240.0.100",
          accessConfigs: [{ type: "ONE_TO_ONE_NAT", name: "external-nat" }],
        },
      ],
      tags: { items: ["bastion"] },
      metadata: {
        items: [
          { key: "enable-oslogin", value: "FALSE" },
          { key: "startup-script", value: STARTUP },
        ],
      },
    }),
  ];
  for (const answer of made)
    if ((answer as { error?: unknown }).error) throw new Error(JSON.stringify(answer));
  const instance = (await lab.api("GET", `${ZONE}/instances/bastion`)) as {
    networkInterfaces: { accessConfigs: { natIP: string }[] }[];
  };
  // google-startup-scripts is active only once the startup script has finished.
  const isReady = "id jump && systemctl is-active ssh && systemctl is-active google-startup-scripts";
  const ready = `for i in $(seq 50); do ${isReady} && break; sleep 1; done; sshd -T; cat /etc/ssh/ssh_host_ed25519_key.pub`;
  const output = await lab.onHost("bastion", "sh", "-c", ready);
  if (!/^channeltimeout direct-tcpip=1m$/m.test(output)) throw new Error(output);
  return {
    sshReach: "bastion",
    "bastion.host": instance.networkInterfaces[0]?.accessConfigs[0]?.natIP ?? "",
    "bastion.user": USER,
    "bastion.hostKey": /ssh-ed25519 \S+/.exec(output)?.[0] ?? "",
  };
}
