import { ignoreNotFound, prefix } from "./api.ts";
import type { Kind } from "./kind.ts";

/** A service account. It belongs to the IAM API, not the compute API. */
export const account: Kind = {
  label: "service account",
  id: "projects/{project}/serviceAccounts/{accountId}@{project}.iam.gserviceaccount.com",
  fields: { accountId: { rest: false }, displayName: {}, project: { rest: false, computed: true } },
  replaces: /^(accountId|project)/,
  derived: ({ accountId, project }) =>
    emailOf(`${String(accountId)}@${String(project)}.iam.gserviceaccount.com`),
  operations: {
    async create({ iam }, id, { accountId, displayName }, made) {
      const body = { accountId: accountId as string, serviceAccount: { displayName: displayName as string } };
      await iam
        .send("POST", id.slice(0, id.lastIndexOf("/")), body)
        .catch(prefix("Error creating service account"));
      made();
      // IAM is eventually consistent, so the official plugin reads the account three times. The final read is the
      // third.
      for (let seen = 0; seen < 2; seen++) await iam.get(id);
    },
    async read({ iam }, id) {
      const live = await iam.find(id);
      if (!live) return undefined;
      const { email, displayName, uniqueId, projectId: project } = live as Record<string, string>;
      return { ...emailOf(email), displayName, uniqueId, project, name: id, accountId: email?.split("@")[0] };
    },
    async update({ iam }, { id, wanted: { displayName } }) {
      const { etag } = await iam.get(id);
      const serviceAccount = { displayName: displayName as string, description: "", etag };
      await iam.send("PATCH", id, { updateMask: "display_name", serviceAccount });
      for (let seen = 0; seen < 2; seen++) await iam.get(id);
    },
    async delete({ iam }, id) {
      await iam.send("DELETE", id).catch(ignoreNotFound);
    },
  },
};

function emailOf(email: string | undefined) {
  return { email, member: `serviceAccount:${email}` };
}
