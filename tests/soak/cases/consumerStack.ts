import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { manualBlock } from "../../manual/blocks.ts";
import { ROOT } from "../harness/laptop.ts";
import type { Repository } from "../harness/repository.ts";

const PAGE = readFileSync(join(ROOT, "docs/operate/control-plane.md"), "utf8");
const [, MANIFEST = ""] = /a `package\.json` that contains `(.*?)`/.exec(PAGE) ?? [];
const [, IMPORT_IN_FORK = ""] = /In a fork, import from `(.*?)`/.exec(PAGE) ?? [];

function writeProject(repository: Repository, program: string): void {
  mkdirSync(join(repository.dir, "kubernetes"));
  repository.write("kubernetes/package.json", MANIFEST);
  repository.write("kubernetes/index.ts", program);
  repository.write("kubernetes/Pulumi.yaml", manualBlock("consumer-project"));
}

/**
 * Follows "From another Pulumi stack" in docs/operate/control-plane.md.
 *
 * @param repository has a running cluster in its stack `prod`.
 * @param fork has the sources.
 */
export function testConsumerStack(repository: Repository, fork: Repository): void {
  const inProd = (commands: string) => repository.type(0, `source Pulumi.prod.env\n${commands}`);
  const outputsOf = async (folder: string) =>
    JSON.parse(await inProd(`pulumi stack output --stack prod --cwd ${folder} --json --show-secrets`));

  describe("the page's second stack", () => {
    afterAll(() => rmSync(join(repository.dir, "kubernetes"), { recursive: true, force: true }));

    test("gets the endpoints and the three files, and hides the key", async () => {
      writeProject(repository, manualBlock("consumer-program"));
      const block = manualBlock("create-consumer-stack");
      const printed = await repository.type(0, `export PULUMI_SKIP_CONFIRMATIONS=true\n{\n${block}} || exit`);
      expect(printed).toMatch(/clientKeyPem *: \[secret\]/);
      expect(printed).not.toContain("PRIVATE KEY");
      const etcd = await outputsOf(".");
      expect(await outputsOf("kubernetes")).toEqual({
        etcdServers: "https://10.240.0.10:2379,https://10.240.0.11:2379,https://10.240.0.12:2379",
        caPem: etcd.caCertPem,
        clientPem: etcd.etcdClientCertPem,
        clientKeyPem: etcd.etcdClientKeyPem,
      });
    });

    test("is the same in a fork, with the page's other import", async () => {
      writeProject(fork, manualBlock("consumer-program").replace('"etcd-on-gce"', `"${IMPORT_IN_FORK}"`));
      fork.write("kubernetes/Pulumi.prod.yaml", repository.read("kubernetes/Pulumi.prod.yaml"));
      const preview = `pulumi preview --stack prod --cwd '${fork.dir}/kubernetes' --expect-no-changes`;
      expect(await inProd(preview)).toContain("unchanged");
    });
  });
}
