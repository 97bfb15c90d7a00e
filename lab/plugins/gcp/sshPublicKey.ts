import { createHash } from "node:crypto";
import { Api, ignoreNotFound, prefix } from "./api.ts";
import type { Config } from "./config.ts";
import type { Kind } from "./kind.ts";

/** An SSH key in an OS Login profile. */
export const sshPublicKey: Kind = {
  label: "SSHPublicKey",
  id: "users/{user}/sshPublicKeys/{fingerprint}",
  idOf: ({ user, key }) =>
    `users/${String(user)}/sshPublicKeys/${createHash("sha256").update(String(key)).digest("hex")}`,
  fields: { user: { rest: false }, key: {}, project: { rest: false, computed: true } },
  replaces: /./,
  operations: {
    async create({ osLogin }, _id, { user, key, project }, made) {
      const path = `users/${String(user)}:importSshPublicKey`;
      await osLogin
        .send("POST", path, { key: String(key) }, { projectId: String(project) })
        .catch(prefix("Error creating SSHPublicKey"));
      made();
    },
    async read({ osLogin }, id, { user, project }) {
      const live = await osLogin.find(id);
      return live && { user, project, key: live.key as string, fingerprint: live.fingerprint as string };
    },
    async delete({ osLogin }, id) {
      await osLogin.send("DELETE", id).catch(ignoreNotFound);
    },
  },
};

/**
 * The OS Login API, as the impersonated account if there is one. Like the official plugin, this asks for that account's
 * token only when it sends a request. The official plugin always asks Google for it; this asks the lab.
 */
export function osLoginApi({ osLoginEndpoint, accessToken, impersonates }: Config): Api {
  if (!impersonates) return new Api(osLoginEndpoint, accessToken);
  const credentials = new Api(new URL("/iamcredentials/v1/", osLoginEndpoint).href, accessToken);
  return new Api(osLoginEndpoint, async () => {
    const path = `projects/-/serviceAccounts/${impersonates}:generateAccessToken`;
    const body = { scope: ["https://www.googleapis.com/auth/cloud-platform"] };
    return String((await credentials.send("POST", path, body).catch(prefix("impersonate"))).accessToken);
  });
}
