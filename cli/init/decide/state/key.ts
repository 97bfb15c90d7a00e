import { problem } from "../../../preflight/checkResult.ts";
import { observed } from "../../../preflight/fact.ts";
import { isDenied } from "../../../preflight/googleErrors.ts";
import { onProject } from "../../../preflight/iam.ts";
import { installerNeed, type Role, rolesOf } from "../../../preflight/roles.ts";
import { KMS_ADMIN_ROLE } from "../../../preflight/roleTable.ts";
import type { Key } from "../../facts/facts.ts";
import { partsOfKey } from "../../goal/backend.ts";
import type { Action } from "../action.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { accessTo, grantToCaller } from "../grants.ts";
import { permissionsOn } from "../iamFacts.ts";
import { lookUpFailed, type Part } from "../part.ts";

const CHECK = "KMS key";
const USE = "use of the key";

/** Finds out what the key that encrypts the state's secrets lacks. */
export function planKey(situation: Situation): Part {
  const { backend, facts } = situation;
  if (!("bucket" in backend)) return {};
  const { key, isKeyGiven } = backend;
  const [use] = rolesOf("deployer", roleScopeOf(situation), "key") as [Role];
  const found = observed(facts.key, "The state's key");
  if (found.state === "known") return existingKey(situation, key, use, found.value);

  if (found.state === "absent" && isKeyGiven) {
    const { ring, place } = partsOfKey(key);
    const fix = `check the name with \`gcloud kms keys list --keyring=${ring} ${place.join(" ")}\``;
    return { results: [problem(CHECK, `${key} does not exist`, fix)] };
  }
  const actions = isKeyGiven ? [] : newKey(situation, key, use);
  // The role for using a key does not include reading its description.
  if (isKeyGiven && isDenied(found.reason)) return existingKey(situation, key, use);
  const unread = [found, facts.keyRings].find((fact) => fact?.state === "unreadable");
  return { actions, results: unread ? [lookUpFailed(CHECK, unread.reason, KMS_ADMIN_ROLE)] : [] };
}

function newKey(situation: Situation, key: string, use: Role): Action[] {
  const { facts } = situation;
  const { project, location, ring, id, place } = partsOfKey(key);
  const hasRing = !!facts.keyRings?.value?.some((name) => key.startsWith(`${name}/`));
  // A role on an existing key ring does not show on the project.
  const needs = (permission: string) => installerNeed(permission, project, !hasRing);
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
  const inProject = permissionsOn(facts, onProject(project)).value ?? [];
  const mayUseEveryKey = use.permissions.every((permission) => inProject.includes(permission));
  const grants = grantToCaller(situation, mayUseEveryKey ? [] : [use], USE).map((grant) => ({
    ...grant,
    needs: needs("cloudkms.cryptoKeys.setIamPolicy"),
  }));
  return [...(hasRing ? [] : [createRing]), createKey, ...grants];
}

function existingKey(situation: Situation, key: string, use: Role, described?: Key): Part {
  const { mayUse, may } = accessTo(situation, use);
  const actions =
    !mayUse && use.on.toGrant.permissions.every(may) ? grantToCaller(situation, [use], USE) : [];
  const { id, ring, place } = partsOfKey(key);
  const fix = `restore and enable its version, or if no state needs it:\ngcloud kms keys versions create --key=${id} --keyring=${ring} --primary ${place.join(" ")}`;
  const isDisabled = described !== undefined && described.primary?.state !== "ENABLED";
  return {
    actions,
    results: isDisabled ? [problem(CHECK, `${id} has no enabled primary version`, fix)] : [],
    needs: actions.length > 0 ? [] : [{ ...use, isCertain: true }],
  };
}
