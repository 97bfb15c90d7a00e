import { ApiError } from "../errors.ts";
import type { Target } from "../kind.ts";
import { selfLink, toPath } from "../paths.ts";
import type { Resource, Store } from "../store.ts";
import { conditionsOf } from "./conditions.ts";

/** A request that a policy can forbid. */
export interface Request {
  readonly collection: string;
  readonly type: string;
  readonly at: Target;
  readonly body: Resource;
  /** The existing resource, for a PATCH. */
  readonly before?: Resource;
}

/** Returns one message for each violation: the text that follows `violated for`. */
type Check = (request: Request, store: Store) => string[];

/** The number of the lab's project, which Google names in some messages. */
const PROJECT_NUMBER = "424242424242";

/**
 * The organisation policies that affect clusters like this one, enforced and worded as Google does. A list constraint
 * denies all values.
 * https://cloud.google.com/resource-manager/docs/organization-policy/org-policy-constraints
 */
const CHECKS: Readonly<Record<string, Check>> = {
  "compute.requireOsLogin": ({ collection, type, at, body }) => {
    const metadata = { insert: body.metadata as Resource | undefined, setMetadata: body }[type];
    const items = (metadata?.items as { key: string; value: string }[] | undefined) ?? [];
    const isOff = items.some(
      ({ key, value }) => key === "enable-oslogin" && !/^(true|y|yes|1)$/i.test(value),
    );
    return collection === "instances" && isOff ? [`project ${at.project}.`] : [];
  },
  "compute.vmExternalIpAccess": ({ collection, type, at, body }) => {
    const nics = (body.networkInterfaces as { accessConfigs?: unknown[] }[] | undefined) ?? [];
    const asks = type === "addAccessConfig" || nics.some(({ accessConfigs }) => accessConfigs?.length);
    return collection === "instances" && asks
      ? [`project ${PROJECT_NUMBER}. Add instance ${at.path} to the constraint to use external IP with it.`]
      : [];
  },
  "compute.disableInstanceDataAccessApis": ({ type, at }) =>
    type === "getSerialPortOutput" ? [`project ${at.project}.`] : [],
  "compute.vmCanIpForward": ({ collection, at, body }) =>
    collection === "instances" && body.canIpForward === true
      ? [`projects/${at.project}. Enabling IP forwarding is not allowed for ${at.path}.`]
      : [],
  "compute.restrictCloudNATUsage": ({ collection, at, body, before }, store) => {
    const nats = collection === "routers" ? ((body.nats as Resource[] | undefined) ?? []) : [];
    const subnets = new Set(nats.flatMap((nat) => subnetsOf(nat, { ...before, ...body }, at, store)));
    return [...subnets].map((path) => `projects/${at.project}. ${path} is not allowed to use Cloud NAT.`);
  },
  // The lab enforces the weakest value, ESSENTIAL: https://cloud.google.com/vpc/docs/org-policy-flow-logs
  "compute.requireVpcFlowLogs": ({ collection, type, at, body }) => {
    const { enable, flowSampling = 0.5 } = (body.logConfig ?? {}) as {
      enable?: boolean;
      flowSampling?: number;
    };
    const isChecked = collection === "subnetworks" && (type === "insert" || body.logConfig !== undefined);
    return isChecked && !(enable && flowSampling >= 0.1) ? [`projects/${at.project}.`] : [];
  },
  // A project's own images are not restricted: https://cloud.google.com/compute/docs/images/restricting-image-access
  "compute.trustedImageProjects": (request) => {
    const owners = newDisks(request).map(
      ({ sourceImage }) => /projects\/([^/]+)\//.exec(String(sourceImage))?.[1],
    );
    const others = owners.filter((owner) => owner !== undefined && owner !== request.at.project);
    return [...new Set(others)].map(
      (owner) => `project ${request.at.project}. Use of images from project ${owner} is prohibited.`,
    );
  },
  "gcp.restrictNonCmekServices": (request) =>
    newDisks(request).some(({ diskEncryptionKey: key }) => !(key as Resource | undefined)?.kmsKeyName)
      ? [`project ${request.at.project} attempting to create a resource not protected by CMEK crypto key.`]
      : [],
  // IAM reports this one in its own format: see refuseAccount.
  "iam.disableServiceAccountCreation": () => [],
};

/** The constraints that `lab policy` knows. */
export const CONSTRAINTS: readonly string[] = Object.keys(CHECKS);

/** @throws 412 if an enforced organisation policy forbids the request. */
export function refuseByPolicy(request: Request, store: Store): void {
  const violations = conditionsOf(store).constraints.flatMap((constraint) =>
    (CHECKS[constraint]?.(request, store) ?? []).map(
      (words) => `Constraint constraints/${constraint} violated for ${words}`,
    ),
  );
  const [first, ...others] = violations;
  if (first !== undefined) throw new ApiError(412, "conditionNotMet", first, { others });
}

/**
 * @throws 400 if a policy forbids creating service accounts.
 * https://cloud.google.com/iam/docs/troubleshoot-org-policies
 */
export function refuseAccount(project: string, store: Store): void {
  const constraint = "iam.disableServiceAccountCreation";
  if (!conditionsOf(store).constraints.includes(constraint)) return;
  const description = "Service account creation is not allowed on this project.";
  const subject = `projects/${project}/serviceAccounts/?configvalue=`;
  throw new ApiError(400, "failedPrecondition", description, {
    status: "FAILED_PRECONDITION",
    details: [
      {
        "@type": "type.googleapis.com/google.rpc.PreconditionFailure",
        violations: [{ type: `constraints/${constraint}`, subject, description }],
      },
    ],
  });
}

/** The disks that a request would create. */
function newDisks({ collection, type, body }: Request): Resource[] {
  if (type !== "insert") return [];
  if (collection === "disks") return [body];
  const disks = (collection === "instances" ? (body.disks as Resource[] | undefined) : undefined) ?? [];
  return disks
    .filter((disk) => disk.initializeParams)
    .map((disk) => ({ ...disk, ...(disk.initializeParams as Resource) }));
}

/** The subnetworks that a NAT serves: those that it lists, or all of its network in the region. */
function subnetsOf(nat: Resource, router: Resource, { project, scope }: Target, store: Store): string[] {
  const { sourceSubnetworkIpRangesToNat, subnetworks = [] } = nat as {
    subnetworks?: { name: string }[];
  } & Resource;
  if (sourceSubnetworkIpRangesToNat === "LIST_OF_SUBNETWORKS")
    return subnetworks.map(({ name }) => toPath(name, project, "resource.nats[].subnetworks[].name"));
  const network = selfLink(toPath(router.network, project, "resource.network"));
  return store
    .list(`projects/${project}/${scope}/subnetworks/`)
    .filter(({ resource }) => resource.network === network)
    .map(({ path }) => path);
}
