import { shellQuote } from "../controller/shell.ts";
import { toolCommand } from "../toolCommand.ts";
import type { Plan } from "./plan.ts";
import { dataDiskName } from "./vmShape.ts";

/**
 * The refusal for a cluster that exists in Google Cloud, but not in Pulumi's state under the component's URN.
 *
 * @param leftInState the URNs that this run registered before it found the problem. While they are in the state, Pulumi
 *   ignores an alias.
 */
export function unknownToStateProblem(
  { controllers, hasLastRun, lastUrn }: Plan,
  leftInState: readonly string[],
  stack: string,
): string {
  const disks = controllers.flatMap(({ name, disk }) => (disk ? [dataDiskName(name)] : [])).join(", ");
  const alias = lastUrn ? JSON.stringify(lastUrn) : '{ name: "OLD_NAME", parent: OLD_PARENT }';
  const cleanUp = (order: string) =>
    leftInState.length === 0
      ? []
      : [
          `${order} remove the empty entries that this run has added to the state:`,
          ...leftInState.map((urn) => `  pulumi state delete --yes ${shellQuote(urn)}`),
        ];
  const lines = hasLastRun
    ? [
        `the EtcdCluster was renamed or moved to another parent, so Pulumi would create a second cluster and delete this one.`,
        "Undo that change, or add this to its resource options:",
        `  aliases: [${alias}]`,
        ...cleanUp("First"),
      ]
    : [
        `Google Cloud has this cluster's data disks, but this stack's state does not: ${disks}.`,
        `If you ran \`pulumi up --replace '**'\`, remove nothing and run \`${toolCommand("recover")}\` instead of the steps below.`,
        `If Pulumi has just created this stack by mistake, it may have replaced the key in Pulumi.${stack}.yaml. Restore that file from Git first,`,
        "or the next run re-encrypts the real state with the new key: docs/operate/security.md#the-states-key",
        ...cleanUp("While you are still on this backend,"),
        "Then switch to the backend that has the stack's state, or recover that state: docs/operate/disasters.md#recover-the-state",
        "If you renamed the EtcdCluster, give it its old name as an alias. For a second cluster, set namePrefix.",
      ];
  return lines.join("\n");
}
