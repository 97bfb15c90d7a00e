import { type Cloud, type Json, Refusal, type Resource } from "../cloud.ts";
import { type Call, type Route, requireAllowed } from "./call.ts";
import { bucketLocation } from "./locations.ts";

const DEFAULT_SOFT_DELETE_SECONDS = 604_800;

const bucket = (call: Call, name: string) => call.cloud.get(`buckets/${name}`);
const projectOf = (call: Call) => call.cloud.project(call.query.get("project") ?? "");

function createBucket(call: Call): Json {
  const { body, cloud } = call;
  const project = call.require("storage.buckets.create", projectOf(call));
  const isUniform = body.iamConfiguration?.uniformBucketLevelAccess?.enabled;
  if (!isUniform && project.policies["storage.uniformBucketLevelAccess"]?.booleanPolicy?.enforced)
    throw new Refusal(412, "Request violates constraint 'constraints/storage.uniformBucketLevelAccess'");
  if (!body.encryption?.defaultKmsKeyName)
    requireAllowed(project, "gcp.restrictNonCmekServices", "storage.googleapis.com");
  const softDelete = body.softDeletePolicy?.retentionDurationSeconds ?? DEFAULT_SOFT_DELETE_SECONDS;
  requireAllowed(project, "storage.softDeletePolicySeconds", String(softDelete));
  const retention = body.retentionPolicy?.retentionPeriod ?? 0;
  requireAllowed(project, "storage.retentionPolicySeconds", String(retention));

  const created = cloud.add(`buckets/${body.name}`, project, {
    ...body,
    ...bucketLocation(project, body.location),
  });
  // https://cloud.google.com/storage/docs/access-control/iam-roles#basic-roles-modifiable
  const owners = [`projectEditor:${project.id}`, `projectOwner:${project.id}`];
  const viewers = [`projectViewer:${project.id}`];
  created.bindings = ["Bucket", ...(isUniform ? ["Object"] : [])].flatMap((kind) => [
    { role: `roles/storage.legacy${kind}Owner`, members: owners },
    { role: `roles/storage.legacy${kind}Reader`, members: viewers },
  ]);
  return created.json;
}

/** The API leaves out unreachable locations only with `returnPartialSuccess`, so it presumably fails without that. */
function listBuckets(call: Call): Json {
  const project = call.require("storage.buckets.list", projectOf(call));
  if (call.cloud.hasOutage) throw new Refusal(503, "The service is currently unavailable.");
  // With `softDeleted`, the API returns only soft-deleted buckets, and without it only live ones.
  const isSoftDeleted = call.query.get("softDeleted")?.toLowerCase() === "true";
  return { items: call.cloud.list(project, isSoftDeleted ? "softDeletedBuckets" : "buckets") };
}

function getBucket(call: Call, name: string): Json {
  const { json, parent } = call.require("storage.buckets.get", bucket(call, name));
  return { ...json, name, projectNumber: parent?.json.projectNumber };
}

/** https://cloud.google.com/storage/docs/json_api/v1/buckets/getStorageLayout */
function getLayout(call: Call, name: string): Json {
  const { json } = call.require("storage.objects.list", bucket(call, name));
  return { bucket: name, location: json.location, locationType: json.locationType ?? "region" };
}

/** PATCH merges objects, and replaces arrays. */
function updateBucket(call: Call, name: string): Json {
  const { json } = call.require("storage.buckets.update", bucket(call, name));
  const iamConfiguration = { ...json.iamConfiguration, ...call.body.iamConfiguration };
  return Object.assign(json, call.body, { iamConfiguration, metageneration: nextGeneration(json) });
}

const nextGeneration = (json: Json) => String(Number(json.metageneration ?? 1) + 1);

/** A policy's etag is the bucket's metageneration as a protobuf field, so any update changes it. The first is `CAE=`. */
const etagOf = ({ json }: Resource) => Buffer.from([8, Number(json.metageneration ?? 1)]).toString("base64");

function getPolicy(call: Call, name: string): Json {
  return {
    ...call.iam("getIamPolicy", "storage.buckets", bucket(call, name)),
    etag: etagOf(bucket(call, name)),
  };
}

/** A policy without an etag overwrites whatever is there. */
function setPolicy(call: Call, name: string): Json {
  const resource = call.require("storage.buckets.setIamPolicy", bucket(call, name));
  if (call.body.etag !== undefined && call.body.etag !== etagOf(resource))
    throw new Refusal(412, "At least one of the pre-conditions you specified did not hold.");
  const policy = call.iam("setIamPolicy", "storage.buckets", resource);
  resource.json.metageneration = nextGeneration(resource.json);
  return { ...policy, etag: etagOf(resource) };
}

function testBucket(call: Call, name: string): Json {
  const asked = call.query.getAll("permissions");
  const invalid = asked.find((one) => !one.startsWith("storage.") || /buckets\.(create|list)$/.test(one));
  if (invalid) throw new Refusal(400, `Permission ${invalid} is not valid for this resource.`);
  return call.test(bucket(call, name), asked);
}

/**
 * Deletes a bucket under Google's default policy. It stays in its project as one generation, and its name is free again:
 * https://cloud.google.com/storage/docs/use-soft-deleted-buckets. The fields are those of the API's `Bucket`.
 */
export function softDeleteBucket(cloud: Cloud, name: string): void {
  const { parent, json } = cloud.get(`buckets/${name}`);
  for (const key of cloud.resources.keys())
    if (`${key}/`.startsWith(`buckets/${name}/`)) cloud.resources.delete(key);
  const now = Date.now();
  const generation = `${now}000000`;
  cloud.add(`softDeletedBuckets/${name}#${generation}`, parent, {
    ...json,
    name,
    generation,
    softDeleteTime: new Date(now).toISOString(),
    hardDeleteTime: new Date(now + DEFAULT_SOFT_DELETE_SECONDS * 1000).toISOString(),
  });
}

/** Cloud Storage's JSON API. Every object contains the one byte `x`. */
export const STORAGE_ROUTES: readonly Route[] = [
  [/^GET \/storage\/v1\/b$/, listBuckets],
  [/^POST \/storage\/v1\/b$/, createBucket],
  [/^GET \/storage\/v1\/b\/([^/]+)$/, getBucket],
  [/^PATCH \/storage\/v1\/b\/([^/]+)$/, updateBucket],
  [/^GET \/storage\/v1\/b\/([^/]+)\/storageLayout$/, getLayout],
  [/^GET \/storage\/v1\/b\/([^/]+)\/iam$/, getPolicy],
  [/^PUT \/storage\/v1\/b\/([^/]+)\/iam$/, setPolicy],
  [/^GET \/storage\/v1\/b\/([^/]+)\/iam\/testPermissions$/, testBucket],
  [
    /^GET \/storage\/v1\/b\/([^/]+)\/o$/,
    (call, name) => ({
      items: call.cloud.list(call.require("storage.objects.list", bucket(call, name)), "objects"),
    }),
  ],
  [
    /^POST \/upload\/storage\/v1\/b\/([^/]+)\/o$/,
    (call, name) => {
      const parent = call.require("storage.objects.create", bucket(call, name));
      const object = { bucket: name, name: call.query.get("name"), size: "1", generation: "1" };
      const mediaLink = `${call.url.origin}/download/storage/v1/b/${name}/o/${object.name}?alt=media`;
      const json = { ...object, mediaLink, timeCreated: new Date().toISOString() };
      return call.cloud.add(`${parent.name}/objects/${object.name}`, parent, json).json;
    },
  ],
  [
    /^GET (?:\/download)?\/storage\/v1\/b\/([^/]+)\/o\/([^/]+)$/,
    (call, name, object) => {
      call.require("storage.objects.get", bucket(call, name));
      const { json } = call.cloud.get(`buckets/${name}/objects/${object}`);
      return call.query.get("alt") === "media" ? "x" : json;
    },
  ],
];
