import { type Api, ignoreNotFound, prefix } from "./api.ts";
import type { Props } from "./fields.ts";
import type { Kind } from "./kind.ts";

type Binding = { role: string; members: string[] };

/** One role of one member on a service account. It leaves the rest of the account's IAM policy as it is. */
export const accountMember: Kind = {
  label: "IAM member",
  id: "{serviceAccountId}/{role}/{member}",
  idOf: ({ serviceAccountId, role, member }) => [serviceAccountId, role, member].map(String).join("/"),
  fields: { serviceAccountId: {}, role: {}, member: {} },
  replaces: /./,
  operations: {
    async create({ iam }, _id, wanted, made) {
      await setMembership(iam, wanted, true).catch(prefix("Error applying IAM policy for service account"));
      made();
    },
    async read({ iam }, _id, { serviceAccountId, role, member }) {
      const bindings = (await bindingsOf(iam, { serviceAccountId }).catch(ignoreNotFound)) ?? [];
      const isBound = bindings.some((one) => one.role === role && one.members.includes(String(member)));
      return isBound ? { serviceAccountId, role, member } : undefined;
    },
    async delete({ iam }, _id, state) {
      await setMembership(iam, state, false).catch(ignoreNotFound);
    },
  },
};

async function bindingsOf(iam: Api, { serviceAccountId }: Props): Promise<Binding[]> {
  const { bindings = [] } = await iam.send("POST", `${String(serviceAccountId)}:getIamPolicy`);
  return bindings as Binding[];
}

/** The last change that was started. Like the official plugin, this runs one at a time, so that none undoes another. */
let lastChange: Promise<unknown> = Promise.resolve();

function setMembership(iam: Api, props: Props, isMember: boolean): Promise<unknown> {
  const [role, member] = [String(props.role), String(props.member)];
  const change = async () => {
    const before = await bindingsOf(iam, props);
    const others = before
      .flatMap((one) => (one.role === role ? one.members : []))
      .filter((one) => one !== member);
    const members = isMember ? [...others, member] : others;
    const bindings = [
      ...before.filter((one) => one.role !== role),
      ...(members.length > 0 ? [{ role, members }] : []),
    ];
    return iam.send("POST", `${String(props.serviceAccountId)}:setIamPolicy`, { policy: { bindings } });
  };
  lastChange = lastChange.then(change, change);
  return lastChange;
}
