import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { accountOf, tokenOf } from "../storage/token.ts";

const OBJECT_VIEWER = ["storage.objects.get", "storage.objects.list"];
const OBJECT_ADMIN = [...OBJECT_VIEWER, "storage.objects.create", "storage.objects.delete"];
export const DECRYPT = "cloudkms.cryptoKeyVersions.useToDecrypt";
export const ENCRYPT = "cloudkms.cryptoKeyVersions.useToEncrypt";

/** Each login's permissions on all buckets and keys. The first two have the roles of docs/operate/github-actions.md. */
const PERMISSIONS: Readonly<Record<string, readonly string[]>> = {
  deployer: [...OBJECT_ADMIN, DECRYPT, ENCRYPT],
  reader: [...OBJECT_VIEWER, DECRYPT],
  "bucket-viewer": OBJECT_VIEWER,
};

/** @param authorization the request's header of that name. */
export function isAllowed(authorization: string | undefined, permission: string): boolean {
  const login = accountOf(authorization?.replace(/^Bearer /, "") ?? "")?.email ?? "";
  return PERMISSIONS[login]?.includes(permission) ?? false;
}

/** Google's token endpoint. A refresh token is the name of a login, and any other has expired. */
export async function issueToken(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const login = new URLSearchParams(await text(request)).get("refresh_token") ?? "";
  const isKnown = Object.hasOwn(PERMISSIONS, login);
  const answer = isKnown
    ? { access_token: tokenOf({ email: login, scopes: [] }), token_type: "Bearer", expires_in: 3599 }
    : { error: "invalid_grant", error_description: "Token has been expired or revoked." };
  response.writeHead(isKnown ? 200 : 400, { "Content-Type": "application/json" });
  response.end(JSON.stringify(answer));
}
