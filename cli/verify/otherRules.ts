import { at, record } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { controllersAmong, extraAccess, networkName } from "../firewallRules.ts";
import { isOutsideCluster } from "../guard/changes.ts";
import type { CloudResult } from "./cloud.ts";
import type { ReadResource } from "./computeApi.ts";
import { apiPathOf } from "./computeKinds.ts";

type Answer = Readonly<Record<string, unknown>>;

/**
 * Notes each other rule of the network that admits more to etcd's ports than the cluster's own rules do. That is not
 * drift, because a Shared VPC may have such a rule on purpose. Never rejects.
 */
export async function checkOtherRules(
  state: readonly StateResource[],
  read: ReadResource,
): Promise<Pick<CloudResult, "notes" | "unchecked">> {
  const ofCluster = (type: string) => state.filter((one) => one.type === type && !isOutsideCluster(one.urn));
  const [rules, vms] = [ofCluster("gcp:compute:Firewall"), ofCluster("gcp:compute:Instance")];
  const [first] = rules;
  if (!first) return { unchecked: {} };
  const declared = rules.map(({ inputs }) => inputs);
  const controllers = controllersAmong(vms.map(({ inputs }) => inputs));
  try {
    const notes = (await listAll(apiPathOf(first).replace(/\/[^/]*$/, ""), read))
      .filter(({ network }) => networkName(network) === networkName(first.inputs.network))
      .filter(({ name }) => !declared.some((own) => own.name === name))
      .flatMap((rule) => {
        const access = extraAccess({ ...rule, allows: allowsOf(rule) }, declared, controllers);
        const advice = "Unless you intend that, give it target tags that only other VMs have";
        return access
          ? `The firewall rule ${rule.name} ${access} than the cluster's own rules do. ${advice}: docs/operate/control-plane.md#let-the-api-servers-connect`
          : [];
      });
    return { notes, unchecked: {} };
  } catch (error) {
    return { unchecked: { "the network's other firewall rules": (error as Error).message } };
  }
}

async function listAll(path: string, read: ReadResource, query = ""): Promise<Answer[]> {
  const { items = [], nextPageToken: token } = record(await read(`${path}${query}`));
  const rest = token ? await listAll(path, read, `?pageToken=${encodeURIComponent(String(token))}`) : [];
  return [...[items].flat().map(record), ...rest];
}

/** The API's names differ from the provider's. */
function allowsOf({ allowed = [] }: Answer): Answer[] {
  return [allowed].flat().map((one) => ({ protocol: at(one, "IPProtocol"), ports: at(one, "ports") }));
}
