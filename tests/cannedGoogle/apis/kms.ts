import { type Call, type Route, requireAllowed } from "./call.ts";
import { requireLocation } from "./locations.ts";

const route = (pattern: string) => new RegExp(`^${pattern.replace(" ", " /cloudkms/v1/")}$`);
const LOCATION = "projects/[^/]+/locations/[^/]+";
const RING = `${LOCATION}/keyRings/[^/]+`;
const KEY = `${RING}/cryptoKeys/[^/:]+`;

function projectOf(call: Call, name: string) {
  call.requireApiAtHome("cloudkms");
  return call.requireApi("cloudkms", name.split("/")[1] ?? "");
}

function find(call: Call, name: string) {
  projectOf(call, name);
  return call.cloud.get(name);
}

/** Cloud KMS. */
export const KMS_ROUTES: readonly Route[] = [
  [
    route(`GET (${LOCATION})/keyRings`),
    (call, location) => ({
      keyRings: call.cloud
        .list(call.require("cloudkms.keyRings.list", projectOf(call, location)), "keyRings")
        .filter(({ name }) => name.startsWith(`${location}/`)),
    }),
  ],
  [
    route(`POST (${LOCATION})/keyRings`),
    (call, location) => {
      const name = `${location}/keyRings/${call.query.get("keyRingId")}`;
      const project = call.require("cloudkms.keyRings.create", projectOf(call, location));
      requireLocation(project, location.replace(/.*\//, ""));
      return call.cloud.add(name, project, { name }).json;
    },
  ],
  [
    route(`GET (${RING})/cryptoKeys`),
    (call, ring) => ({
      cryptoKeys: call.cloud.list(call.require("cloudkms.cryptoKeys.list", find(call, ring)), "cryptoKeys"),
    }),
  ],
  [
    route(`POST (${RING})/cryptoKeys`),
    (call, ring) => {
      const parent = call.require("cloudkms.cryptoKeys.create", find(call, ring));
      const level = call.body.versionTemplate?.protectionLevel ?? "SOFTWARE";
      requireAllowed(projectOf(call, ring), "cloudkms.allowedProtectionLevels", level);
      const name = `${ring}/cryptoKeys/${call.query.get("cryptoKeyId")}`;
      return call.cloud.add(name, parent, { ...call.body, name, primary: { state: "ENABLED" } }).json;
    },
  ],
  [route(`GET (${KEY})`), (call, key) => call.require("cloudkms.cryptoKeys.get", find(call, key)).json],
  [
    route(`POST (${KEY}):encrypt`),
    (call, key) => ({ name: call.require("cloudkms.cryptoKeyVersions.useToEncrypt", find(call, key)).name }),
  ],
  [
    route(`(?:GET|POST) (${RING}|${KEY}):(\\w+Iam\\w+)`),
    (call, name, verb) => call.iam(verb, "cloudkms.cryptoKeys", find(call, name)),
  ],
];
