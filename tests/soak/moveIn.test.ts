import { copyFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";

const KEY = "/registry/namespaces/moved";
const hardWay = manualBlock("hard-way-certificates");
const kubeadm = manualBlock("kubeadm-certificates");
const save = manualBlock("snapshot-old-cluster");
const restore = manualBlock("restore-old-cluster");

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
const snapshots: Record<string, string> = {};

/** Runs a hand-made etcd with its own CA and member name, and takes its snapshot with the commands in move-in.md. */
async function snapshotOfOldCluster(name: string, certificates: string, [ca, cert, key]: string[]) {
  const script = `set -e
mount -t tmpfs tmpfs /etc/etcd
export HOME=$(mktemp -d)
mkdir -p $(dirname ${ca})
new="openssl req -x509 -newkey rsa:2048 -nodes -days 1"
$new -subj /CN=old-ca -keyout $HOME/ca.key -out ${ca}
$new -subj /CN=old -addext subjectAltName=IP:127.0.0.1 -CA ${ca} -CAkey $HOME/ca.key -keyout ${key} -out ${cert}
etcd --name ${name} --data-dir $HOME/data --client-cert-auth --trusted-ca-file ${ca} --cert-file ${cert} --key-file ${key} \\
  --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379 >$HOME/log 2>&1 &
trap 'kill $!; wait' EXIT
${certificates}
etcdctl --endpoints=https://127.0.0.1:2379 --dial-timeout=60s --command-timeout=60s put ${KEY} ${name}
${save}
ls $HOME/*.db`;
  const printed = await lab.onHost("controller-0", "unshare", "--mount", "bash", "-c", script);
  const file = printed.split("\n").at(-1) ?? "";
  snapshots[name] = join(lab.dir, basename(file));
  copyFileSync(await lab.pathOn("controller-0", file), snapshots[name]);
}

// The lab has no other machines, so the old clusters run on a VM from a stack that is destroyed afterwards.
beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED, controllerCount: "1" });
  await backups.turnOff(["controller-0"]);
  const inEtc = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"];
  await snapshotOfOldCluster(
    "hard-way",
    hardWay,
    inEtc.map((file) => `/etc/etcd/${file}`),
  );
  const inPki = ["ca.crt", "healthcheck-client.crt", "healthcheck-client.key"];
  await snapshotOfOldCluster(
    "kubeadm",
    kubeadm,
    inPki.map((file) => `/etc/kubernetes/pki/etcd/${file}`),
  );
  await lab.set({ controllerCount: "3" });
});
afterAll(() => lab.down());

test.each(["hard-way", "kubeadm"])(
  "following move-in.md moves the %s cluster into a new stack",
  async (name) => {
    await lab.must("pulumi", "destroy", "--yes", "--non-interactive");
    const values = { BACKUP_PROJECT: "etcd-lab", BUCKET: backups.bucket, FILE: snapshots[name] ?? "" };
    expect(await mustType(lab.dir, [restore], values)).toContain(KEY);
    expect(await backups.valueOf(KEY)).toBe(name);
    await backups.put("written", "after the move");
    await backups.revision(controllers(3));
    await cluster.expectMembers(3);
    await backups.retryFailed(controllers(3));
    await cluster.expectAsDeclared();
  },
);
