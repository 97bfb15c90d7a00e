import { createHash } from "node:crypto";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { accountOf } from "../storage/token.ts";
import { accountsIn } from "./accounts.ts";
import { ApiError, notImplemented } from "./errors.ts";
import type { Store } from "./store.ts";

/** A service account's OS Login profile. Its `name` is the account's unique ID. */
export type LoginProfile = {
  readonly name: string;
  readonly posixAccounts: readonly { username: string; uid: string; gid: string; homeDirectory: string }[];
  readonly sshPublicKeys: Readonly<Record<string, { key: string; fingerprint: string }>>;
};

interface Call {
  readonly Params: { readonly user: string; readonly fingerprint: string };
  readonly Querystring: { readonly projectId?: string };
  readonly Body: { readonly key?: string };
}

/** Google assigns user IDs above 2^31 as well, which some programs mishandle. */
const FIRST_UID = 3_000_000_000;

/** The profile of the account with this unique ID. It is empty until a key is imported. */
export function loginProfile(uniqueId: string, store: Store): LoginProfile {
  const stored = store.get(`loginProfiles/${uniqueId}`) as LoginProfile | undefined;
  return stored ?? { name: uniqueId, posixAccounts: [], sshPublicKeys: {} };
}

/** The SSH keys of service accounts: https://cloud.google.com/compute/docs/oslogin/rest/v1/users.sshPublicKeys */
export function registerOsLogin(app: FastifyInstance, store: Store): void {
  const keyPath = "/oslogin/v1/users/:user/sshPublicKeys/:fingerprint";
  const save = (profile: LoginProfile) => store.put(`loginProfiles/${profile.name}`, profile);

  app.post<Call>("/oslogin/v1/users/:user", (request) => {
    if (!request.params.user.endsWith(":importSshPublicKey")) throw notImplemented(`POST ${request.url}`);
    const profile = ownProfile(request);
    const { key } = request.body;
    if (!key)
      throw new ApiError(400, "badRequest", "Public key is required.", { status: "INVALID_ARGUMENT" });
    const fingerprint = createHash("sha256").update(key).digest("hex");
    const changed = {
      name: profile.name,
      // The lab creates the POSIX user only when it is told the project, which is the case that Google documents.
      posixAccounts: request.query.projectId ? [posixAccount(profile.name)] : profile.posixAccounts,
      sshPublicKeys: { ...profile.sshPublicKeys, [fingerprint]: { key, fingerprint } },
    };
    save(changed);
    return { loginProfile: changed };
  });

  app.get<Call>("/oslogin/v1/users/:user/loginProfile", ownProfile);

  app.get<Call>(keyPath, (request) => existingKey(ownProfile(request), request.params.fingerprint));

  app.delete<Call>(keyPath, (request) => {
    const profile = ownProfile(request);
    const { fingerprint } = existingKey(profile, request.params.fingerprint);
    const { [fingerprint]: _, ...sshPublicKeys } = profile.sshPublicKeys;
    save({ ...profile, sshPublicKeys });
    return {};
  });

  /** @throws 403 unless the caller is the account itself: no role allows editing someone else's profile. */
  function ownProfile({ params, headers }: FastifyRequest<Call>): LoginProfile {
    const [email] = params.user.split(":");
    const caller = accountOf(headers.authorization?.replace("Bearer ", "") ?? "")?.email ?? "lab";
    const account = accountsIn(store).find((one) => one.email === email);
    if (account && caller === email) return loginProfile(String(account.uniqueId), store);
    const message =
      "End user credentials must match the user specified in the request. " +
      `Request for user [${email}] does not match the credential for [${caller}].`;
    throw new ApiError(403, "forbidden", message, { status: "PERMISSION_DENIED" });
  }
}

function posixAccount(uniqueId: string): LoginProfile["posixAccounts"][number] {
  const username = `sa_${uniqueId}`;
  const uid = String(FIRST_UID + Number(uniqueId.slice(-9)));
  return { username, uid, gid: uid, homeDirectory: `/home/${username}` };
}

function existingKey({ sshPublicKeys }: LoginProfile, fingerprint: string) {
  const key = Object.values(sshPublicKeys).find((one) => one.fingerprint === fingerprint);
  if (key) return key;
  throw new ApiError(404, "notFound", "Requested entity was not found.", { status: "NOT_FOUND" });
}
