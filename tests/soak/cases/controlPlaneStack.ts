import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { manualBlock } from "../../manual/blocks.ts";
import type { Repository } from "../harness/repository.ts";

/**
 * Follows docs/operate/control-plane.md from an empty folder to a stack that reads prod's outputs.
 *
 * @param repository has a running cluster in its stack `prod`.
 * @param key the KMS key of that stack.
 */
export function testControlPlaneStack(repository: Repository, key: string): void {
  const project = join(repository.dir, "../control-plane");
  const inProject = (exitCode: number | "fails", commands: string) =>
    repository.type(exitCode, `source Pulumi.prod.env\ncd '${project}'\n${commands}`);

  describe("the manual's control-plane stack", () => {
    beforeAll(async () => {
      // npm needs its registry, which the lab's network cannot reach.
      const install = `source Pulumi.prod.env\n${manualBlock("create-reader-project")}`;
      await execa("bash", ["--norc", "-c", install], { cwd: repository.dir });
      writeFileSync(join(project, "Pulumi.yaml"), manualBlock("reader-project-file"));
      writeFileSync(join(project, "index.ts"), manualBlock("reader-program"));
    });

    test("has the providers that the etcd repository has locked, and its ignore file", () => {
      const inBoth = (path: string) =>
        [project, repository.dir].map((dir) => readFileSync(join(dir, path), "utf8"));
      for (const path of [".gitignore", "node_modules/@pulumi/gcp/package.json"])
        expect(new Set(inBoth(path)).size).toBe(1);
    });

    test("cannot be created without a KMS key, and the error names the page that explains why", async () => {
      expect(await inProject("fails", "pulumi stack init prod")).toMatch(
        /unable to read PULUMI_CONFIG_PASSPHRASE_FILE: .*troubleshooting\.md/,
      );
    });

    test("shows the public outputs, and keeps the client key secret under prod's KMS key", async () => {
      const confirm = "export PULUMI_SKIP_CONFIRMATIONS=true";
      const output = await repository.type(0, `${confirm}\n${manualBlock("create-reader-stack")}`);
      expect(output).toContain("https://10.240.0.12:2379");
      expect(output).toContain("/subnetworks/kubernetes");
      expect(output).toMatch(/clientKey *: \[secret\]/);

      const state = await inProject(0, "pulumi stack export --stack prod");
      expect(JSON.parse(state).deployment.secrets_providers).toMatchObject({
        state: { url: `gcpkms://${key}` },
      });
      expect(state).not.toContain("PRIVATE KEY");
      const clientKey = "pulumi stack output --stack prod --show-secrets clientKey";
      expect(await inProject(0, `${clientKey} | grep -c 'BEGIN .*PRIVATE KEY'`)).toBe("1");
    });
  });
}
