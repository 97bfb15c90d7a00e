import { gcloudJson } from "../gcloud.ts";
import { problem } from "../preflight/checkResult.ts";
import { isDenied, isNotFound } from "../preflight/googleErrors.ts";
import { grantCommand, grantedOf, onKey, onProject } from "../preflight/iam.ts";
import type { Need } from "../preflight/permissions.ts";
import type { Login } from "../preflight/tools.ts";
import { type Action, lookUpFailed, type Part, permissionsOn } from "./action.ts";
import type { BucketBackend } from "./backend.ts";

export const KMS_API = "cloudkms.googleapis.com";
const CHECK = "KMS key";
const ADMIN_ROLE = "roles/cloudkms.admin";
export const KEY_ROLE = "roles/cloudkms.cryptoKeyEncrypterDecrypter";
const SET_POLICY = "cloudkms.cryptoKeys.setIamPolicy";
const USE = ["cloudkms.cryptoKeyVersions.useToEncrypt", "cloudkms.cryptoKeyVersions.useToDecrypt"];

interface KeyDescription {
  readonly primary?: { readonly state: string };
}

/** Finds out what the key that encrypts the state's secrets lacks. */
export async function inspectKey({ key, isKeyGiven }: BucketBackend, login: Login): Promise<Part> {
  const ifMissing = (hasRing: boolean) => (isKeyGiven ? {} : newKey(key, login, hasRing));
  const found = await gcloudJson<KeyDescription>("kms", "keys", "describe", key).catch(
    (error: Error) => error,
  );
  if (!(found instanceof Error)) return existingKey(key, login, found);

  if (isNotFound(found) && isKeyGiven) {
    const { ring, place } = partsOf(key);
    const fix = `check the name with \`gcloud kms keys list --keyring=${ring} ${place.join(" ")}\``;
    return { results: [problem(CHECK, `${key} does not exist`, fix)] };
  }
  if (isNotFound(found)) return ifMissing(await hasKeyRing(key));
  // The role for using a key does not include reading its description.
  if (isDenied(found)) return isKeyGiven ? existingKey(key, login) : ifMissing(false);
  return { ...(await ifMissing(false)), results: [lookUpFailed(CHECK, found, ADMIN_ROLE)] };
}

function partsOf(key: string) {
  const [, project = "", , location, , ring, , id] = key.split("/");
  return { project, location, ring, id, place: [`--location=${location}`, `--project=${project}`] };
}

async function hasKeyRing(key: string): Promise<boolean> {
  const rings = await gcloudJson<{ name: string }[]>("kms", "keyrings", "list", ...partsOf(key).place).catch(
    () => [],
  );
  return rings.some(({ name }) => key.startsWith(`${name}/`));
}

async function newKey(key: string, login: Login, hasRing: boolean): Promise<Part> {
  const { project, location, ring, id, place } = partsOf(key);
  const on = onProject(project);
  // A role on an existing key ring does not show on the project.
  const needs = (permission: string): Need => ({
    on,
    role: ADMIN_ROLE,
    permissions: [permission],
    isCertain: !hasRing,
  });
  const createRing: Action = {
    title: `Create the KMS key ring ${ring} in ${location}`,
    command: `gcloud kms keyrings create ${ring} ${place.join(" ")}`,
    needs: needs("cloudkms.keyRings.create"),
  };
  const createKey: Action = {
    title: `Create the KMS key ${id}, which encrypts the secrets in the state`,
    command: `gcloud kms keys create ${id} --keyring=${ring} --purpose=encryption --rotation-period=90d --next-rotation-time=+p90d ${place.join(" ")}`,
    needs: needs("cloudkms.cryptoKeys.create"),
    uses: [
      {
        constraint: "cloudkms.allowedProtectionLevels",
        forbids: "software keys",
        fix: ([level = "hsm"]) =>
          `create a key yourself with \`--protection-level=${level.toLowerCase().replace("_", "-")}\`, and give --kms-key`,
        values: [["SOFTWARE"]],
      },
    ],
  };
  const mayUseEveryKey = (await grantedOf(login, on, USE).catch(() => [])).length === USE.length;
  const grants = mayUseEveryKey
    ? []
    : grantUse(key, login).map((grant) => ({ ...grant, needs: needs(SET_POLICY) }));
  return { actions: [...(hasRing ? [] : [createRing]), createKey, ...grants] };
}

async function existingKey(key: string, login: Login, described?: KeyDescription): Promise<Part> {
  const use = { on: onKey(key), role: KEY_ROLE, permissions: USE, isCertain: true };
  const { mayUse, granted } = await permissionsOn(login, use, [SET_POLICY]);
  const actions = !mayUse && granted.includes(SET_POLICY) ? grantUse(key, login) : [];
  const { id, ring, place } = partsOf(key);
  const fix = `restore and enable its version, or if no state needs it:\ngcloud kms keys versions create --key=${id} --keyring=${ring} --primary ${place.join(" ")}`;
  const isDisabled = described !== undefined && described.primary?.state !== "ENABLED";
  return {
    actions,
    results: isDisabled ? [problem(CHECK, `${id} has no enabled primary version`, fix)] : [],
    needs: actions.length > 0 ? [] : [use],
  };
}

function grantUse(key: string, { member }: Login): Action[] {
  const command = grantCommand(onKey(key), member, KEY_ROLE);
  return member ? [{ title: `Grant ${member} use of the key`, command }] : [];
}
