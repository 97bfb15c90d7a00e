import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Backups } from "../../e2e/harness/backups.ts";
import { controllers } from "../../e2e/harness/cluster.ts";
import { BUILD_LIMIT_MS } from "../../e2e/harness/controlPlane.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { CHECK, ExampleSteps, KUBECTL } from "../harness/exampleSteps.ts";
import { buildKubeadm, ETCD_DIRECTORY, KubeadmNode, NODE_ADDRESS } from "../harness/kubeadm.ts";
import { ROOT } from "../harness/laptop.ts";
import { keyOf, PROJECTS, type Repository } from "../harness/repository.ts";

const HOSTS = controllers(3);
const EXAMPLE = "examples/control-plane";
const IN_EXAMPLE = `--stack prod --cwd ${EXAMPLE}`;
const ENCRYPTION_FILE = "/var/lib/kubernetes/pki/current/encryption.yaml";

/**
 * Follows examples/control-plane/README.md from a running cluster to a serving API server and back, and then starts
 * kubeadm's API server on the same cluster.
 *
 * @param repository has a running cluster in its stack `prod`, and no `type` in its package.json.
 * @param fork has the sources.
 */
export function testControlPlaneStack(
  lab: Lab,
  backups: Backups,
  repository: Repository,
  fork: Repository,
): void {
  const kubeconfig = join(repository.dir, "../prod-admin.kubeconfig");
  const steps = new ExampleSteps("prod", (commands) => repository.type(0, commands));
  const node = new KubeadmNode(lab, "node");
  const inProd = (commands: string) => repository.type(0, `source Pulumi.prod.env\n${commands}`);
  const onEachHost = (script: string) =>
    Promise.all(HOSTS.map((host) => lab.onHost(host, "sh", "-c", script)));
  const keysInEtcd = async (prefix: string) =>
    (await inProd(`npx --no etcd-on-gce etcdctl --stack prod get --prefix --keys-only ${prefix}`)).match(
      /^\/.*/gm,
    ) ?? [];

  describe("the example control plane", () => {
    beforeAll(buildKubeadm, BUILD_LIMIT_MS);
    afterAll(() => node.stopApiServer());

    test("cannot get a stack without a KMS key, and the error names the page that explains why", async () => {
      const init = `source Pulumi.prod.env\npulumi stack init prod --cwd ${EXAMPLE}`;
      expect(await repository.type("fails", init)).toMatch(
        /unable to read PULUMI_CONFIG_PASSPHRASE_FILE: .*troubleshooting\.md/,
      );
    });

    test("is started by the page's blocks, and answers on the laptop", async () => {
      // The same run opens etcd to kubeadm's node, which comes later.
      await inProd(
        `pulumi config set --stack prod --path 'etcd-on-gce:apiServerSourceRanges[0]' ${NODE_ADDRESS}/32`,
      );
      await steps.paste(manualBlock("export-ssh-access"));
      await steps.create();
      await steps.start();
      expect(await steps.withForwarding(CHECK)).toMatch(/^ok$/m);
      // Ctrl-C has closed the port.
      expect(await repository.type("fails", `STACK=prod\n${CHECK}`)).toContain("refused");
    });

    test("keeps its keys under prod's KMS key, and adds only its settings to the repository", async () => {
      const state = await inProd(`pulumi stack export ${IN_EXAMPLE}`);
      expect(JSON.parse(state).deployment.secrets_providers).toMatchObject({
        state: { url: `gcpkms://${keyOf(PROJECTS.prod)}` },
      });
      expect(state).not.toContain("PRIVATE KEY");
      const key = await steps.paste(manualBlock("print-encryption-key"));
      expect(await lab.onHost("controller-0", "cat", ENCRYPTION_FILE)).toContain(`secret: ${key} }`);
      expect(state).not.toContain(key);
      expect(await inProd("git ls-files --others --exclude=node_modules")).toBe(
        `${EXAMPLE}/Pulumi.prod.yaml`,
      );
      expect(statSync(kubeconfig).mode & 0o777).toBe(0o600);
    });

    test("is the same in a repository that is an ES module, and in a fork", async () => {
      const preview = `pulumi preview ${IN_EXAMPLE} --expect-no-changes`;
      const manifest = repository.read("package.json");
      repository.write("package.json", JSON.stringify({ ...JSON.parse(manifest), type: "module" }));
      await inProd(preview).finally(() => repository.write("package.json", manifest));
      fork.write(`${EXAMPLE}/Pulumi.prod.yaml`, repository.read(`${EXAMPLE}/Pulumi.prod.yaml`));
      await inProd(`cd '${fork.dir}'\n${preview}`);
    });

    test("does not affect the etcd stack's workflows", async () => {
      const run = (workflow: string) => repository.type(0, repository.workflow(workflow, "prod"), "reader");
      expect(await run("preview.yml")).toContain("Safe: nothing changes");
      expect(await run("nightly.yml")).toMatch(/^Everything .*is as declared/m);
    });

    test("restore.md's key tells a backup with a namespace's objects from one in which it is Terminating", async () => {
      const backUp = async () => {
        // The read makes the member apply the last write.
        await backups.revision(["controller-1"]);
        return backups.save("controller-1");
      };
      await steps.withForwarding(`${KUBECTL} create namespace shop
${KUBECTL} create deployment web --namespace shop --image web`);
      const older = await backUp();
      // A controller manager deletes the objects first, and the namespace only when nothing holds it up.
      const deletion = await steps.withForwarding(`${KUBECTL} delete namespace shop --wait=false
${KUBECTL} delete deployment web --namespace shop
${KUBECTL} get namespace shop`);
      expect(deletion).toMatch(/^shop +Terminating/m);
      const newer = await backUp();

      const page = readFileSync(join(ROOT, "docs/operate/restore.md"), "utf8");
      const [, suggested = ""] = /a lost object's key, such as `\/registry(.*?)`/.exec(page) ?? [];
      const KEY = `/example${suggested}`;
      const linesFrom = async (BACKUP: string) => {
        const blocks = manualBlock("select-backup") + manualBlock("read-backup");
        return (await steps.paste(filledIn(blocks, { BACKUP, KEY }))).split("\n");
      };
      expect(await linesFrom(older)).toContain(KEY);
      expect(await linesFrom(newer)).not.toContain(KEY);
    });

    test("keeps a Secret and all its other objects out of /registry", async () => {
      await steps.createSecret();
      const keys = await keysInEtcd("/");
      expect(keys).toContain("/example/secrets/default/planted");
      expect(keys.filter((key) => !key.startsWith("/example/"))).toEqual([]);
    });

    test("is removed by the page's block, with its objects", async () => {
      await steps.paste(manualBlock("remove-control-plane"));
      const leftovers = `pgrep -l kube-apiserver; systemctl list-unit-files --no-legend 'kube*'
        find /etc /opt /usr/local /var/lib -path '*/kube*' ! -path '/etc/etcd/*' ! -path '/var/lib/etcd*' ! -type d`;
      expect(await onEachHost(leftovers)).toEqual(["", "", ""]);
      expect(existsSync(kubeconfig)).toBe(false);
      expect(await keysInEtcd("/")).toEqual([]);
      expect(await inProd("npx --no etcd-on-gce verify --stack prod")).toMatch(
        /^Everything .*is as declared/m,
      );
    });

    test("leaves nothing that an API server with kubeadm's defaults would see", async () => {
      const directory = join(node.root, ETCD_DIRECTORY);
      await node.configure(
        await inProd(`npx --no etcd-on-gce credentials --stack prod --output '${directory}' 2>/dev/null`),
      );
      await node.writeManifests();
      await node.startApiServer();
      expect(await node.get("/api/v1/secrets")).toMatchObject({ items: [] });
      expect(await node.get("/api/v1/namespaces/default/services/kubernetes")).toMatchObject({
        spec: { clusterIP: "10.96.0.1" },
      });
    });

    test("can be removed again and started beside that API server, and touches none of its objects", async () => {
      const service = "/api/v1/namespaces/default/services/kubernetes";
      const before = await node.get(service);
      await steps.paste(manualBlock("remove-control-plane"));
      await steps.start();
      expect(await node.get(service)).toEqual(before);
      expect(await keysInEtcd("/registry/masterleases/")).toEqual([`/registry/masterleases/${NODE_ADDRESS}`]);
      await node.stopApiServer();
    });

    test("the page's --replace starts an API server again on a controller that has lost it", async () => {
      const lose = "systemctl stop kube-apiserver && rm -r /opt/kubernetes /var/lib/kubernetes";
      await lab.onHost("controller-1", "sh", "-c", lose);
      await inProd(`pulumi up ${IN_EXAMPLE} --yes --replace '**::kube-apiserver-1-install'`);
      expect(await onEachHost("systemctl is-active kube-apiserver")).toEqual(HOSTS.map(() => "active"));
    });
  });
}
