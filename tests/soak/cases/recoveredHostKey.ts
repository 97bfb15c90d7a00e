import { readStackExport } from "../../../core/stackExport";
import { Cluster } from "../../e2e/harness/cluster";
import type { Lab } from "../../e2e/harness/lab";
import { runBlock } from "../../e2e/harness/page";
import { privateKeyIn } from "../../e2e/harness/secrets";
import { filledIn, manualBlock } from "../../manual/blocks";

const HOST = "controller-1";

/** Follows the upgrade steps for a state of a format before fe73b562 to which `recover` has added a VM. */
export function testRecoveredHostKey(lab: Lab): void {
  const cluster = new Cluster(lab);
  const refresh = () => lab.must("pulumi", "refresh", "--yes", "--skip-preview", "--non-interactive");

  function addVmWithoutOutputs(): Promise<void> {
    return lab.editState((resource) => {
      if (resource.urn.endsWith(`:Instance::${HOST}`)) Object.assign(resource, { outputs: {} });
    });
  }

  async function hostKey(): Promise<unknown> {
    const state = readStackExport(await lab.plainState());
    return state.find(({ name }) => name === `${HOST}-host-key`)?.outputs.publicKeyOpenssh;
  }

  describe("a VM that recover added in a format before fe73b562", () => {
    test("keeps its host key secret if recover runs again, even if the next up has no --refresh", async () => {
      await addVmWithoutOutputs();
      expect((await lab.must("tool", "recover")).stdout).toContain(HOST);
      await lab.must("preview");
      await lab.mustUp();
      expect([lab.secrets.take(), lab.stops()]).toEqual([[], []]);
      await cluster.expectAsDeclared();
    }, 1_200_000);

    test("has leaked its host key after a refresh, and the documented steps replace it", async () => {
      const [ids, leaked] = [await cluster.memberIds(), await hostKey()];
      await addVmWithoutOutputs();
      await refresh();
      expect(lab.secrets.take()).toMatchObject([{ property: `${HOST}.outputs.metadata.startup-script` }]);

      await runBlock(lab, filledIn(manualBlock("replace-host-key"), { CONTROLLER: HOST }));
      expect(await hostKey()).not.toEqual(leaked);
      await lab.must("ssh", HOST, "true");
      await refresh();
      expect(privateKeyIn((await lab.quietly("pulumi", "stack", "export")).stdout)).toBeUndefined();
      await lab.mustUp();
      expect([await cluster.memberIds(), lab.membersTakenDown()]).toEqual([ids, []]);
      await cluster.expectMembers(3);
    }, 1_200_000);
  });
}
