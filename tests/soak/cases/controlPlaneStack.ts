import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Backups } from "../../e2e/harness/backups.ts";
import { controllers } from "../../e2e/harness/cluster.ts";
import { BUILD_LIMIT_MS, buildKubeApiserver } from "../../e2e/harness/controlPlane.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { keyOf, PROJECTS, type Repository } from "../harness/repository.ts";

const HOSTS = controllers(3);
const EXAMPLE = "examples/control-plane";
const IN_EXAMPLE = `--stack prod --cwd ${EXAMPLE}`;
const MIRROR = "http://10.240.0.1:8701/kubernetes";
/** The lab cannot reach dl.k8s.io, so curl gets the same path from the lab's mirror. */
const CURL = `curl() { command curl "\${@/#https:\\/\\/dl.k8s.io/${MIRROR}}"; }`;
const CHECK = manualBlock("check-api-server").trim();
const KUBECTL = CHECK.replace(/ get .*/, "");

/**
 * Follows docs/operate/control-plane.md from a production cluster to a serving API server, and back.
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
  const paste = (block: string) =>
    repository.type(0, `${CURL}\nexport PULUMI_SKIP_CONFIRMATIONS=true\n{\n${block}} || exit`);
  const inProd = (commands: string) => repository.type(0, `source Pulumi.prod.env\n${commands}`);
  const onEachHost = (script: string) =>
    Promise.all(HOSTS.map((host) => lab.onHost(host, "sh", "-c", script)));
  const keyInUse = () =>
    lab.onHost("controller-0", "sha256sum", "/var/lib/kubernetes/pki/current/encryption.yaml");

  /** Runs the commands while the page's port forwarding runs as another job, and then presses Ctrl-C there. */
  const withForwarding = (commands: string) =>
    repository.type(
      0,
      `set -m
${manualBlock("forward-api-port").trim()} &
set +m
trap "kill -INT -- -$!" EXIT
for _ in {1..90}; do ${CHECK} >/dev/null 2>&1 && break; sleep 1; done
${commands}`,
    );

  describe("the example control plane", () => {
    beforeAll(buildKubeApiserver, BUILD_LIMIT_MS);

    test("cannot get a stack without a KMS key, and the error names the page that explains why", async () => {
      const init = `source Pulumi.prod.env\npulumi stack init prod --cwd ${EXAMPLE}`;
      expect(await repository.type("fails", init)).toMatch(
        /unable to read PULUMI_CONFIG_PASSPHRASE_FILE: .*troubleshooting\.md/,
      );
    });

    test("is started by the page's blocks, and answers on the laptop", async () => {
      await paste(manualBlock("export-ssh-access"));
      await paste(manualBlock("create-control-plane-stack"));
      await inProd(`pulumi config set ${IN_EXAMPLE} downloadBaseUrl ${MIRROR}`);
      await paste(manualBlock("start-control-plane"));
      expect(await withForwarding(CHECK)).toMatch(/^ok$/m);
      // Ctrl-C has closed the port.
      expect(await repository.type("fails", CHECK)).toContain("refused");
    });

    test("keeps its keys under prod's KMS key, and adds only its settings to the repository", async () => {
      const state = await inProd(`pulumi stack export ${IN_EXAMPLE}`);
      expect(JSON.parse(state).deployment.secrets_providers).toMatchObject({
        state: { url: `gcpkms://${keyOf(PROJECTS.prod)}` },
      });
      expect(state).not.toContain("PRIVATE KEY");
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

    test("a namespace that is deleted there is in the older backup, and not in the newer", async () => {
      const backUp = async () => {
        // The read makes the member apply the last write.
        await backups.revision(["controller-1"]);
        return backups.save("controller-1");
      };
      await withForwarding(`${KUBECTL} create namespace shop`);
      const older = await backUp();
      // Without a controller manager, the namespace stays until its finalizer is removed.
      const finalized = JSON.stringify({ kind: "Namespace", apiVersion: "v1", metadata: { name: "shop" } });
      const deletion = await withForwarding(`${KUBECTL} delete namespace shop --wait=false
${KUBECTL} get namespace shop
${KUBECTL} replace --raw /api/v1/namespaces/shop/finalize --filename - <<<'${finalized}' >/dev/null
${KUBECTL} get namespace shop || true`);
      expect(deletion).toMatch(/^shop +Terminating.*"shop" not found/ms);
      const newer = await backUp();

      const KEY = "/registry/namespaces/shop";
      const linesFrom = async (BACKUP: string) => {
        const blocks = manualBlock("select-backup") + manualBlock("read-backup");
        return (await paste(filledIn(blocks, { BACKUP, KEY }))).split("\n");
      };
      expect(await linesFrom(older)).toContain(KEY);
      expect(await linesFrom(newer)).not.toContain(KEY);
    });

    test("is removed by the page's block, which can be repeated, and keeps the encryption key", async () => {
      const before = await keyInUse();
      const remove = filledIn(manualBlock("remove-control-plane"), { STACK: "prod" });
      await paste(remove);
      const leftovers = `pgrep -l kube-apiserver; systemctl list-unit-files --no-legend 'kube*'
        find /etc /opt /usr/local /var/lib -path '*/kube*' ! -path '/etc/etcd/*' ! -path '/var/lib/etcd*' ! -type d`;
      expect(await onEachHost(leftovers)).toEqual(["", "", ""]);
      expect(existsSync(kubeconfig)).toBe(false);
      await paste(remove);
      expect(await inProd("npx --no etcd-on-gce verify --stack prod")).toMatch(
        /^Everything .*is as declared/m,
      );

      await paste(manualBlock("start-control-plane"));
      expect(await keyInUse()).toBe(before);
    });

    test("the page's --replace starts an API server again on a controller that has lost it", async () => {
      const lose = "systemctl stop kube-apiserver && rm -r /opt/kubernetes /var/lib/kubernetes";
      await lab.onHost("controller-1", "sh", "-c", lose);
      await inProd(`pulumi up ${IN_EXAMPLE} --yes --replace '**::kube-apiserver-1-install'`);
      expect(await onEachHost("systemctl is-active kube-apiserver")).toEqual(HOSTS.map(() => "active"));
    });
  });
}
