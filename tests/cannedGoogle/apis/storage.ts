import { type Json, Refusal } from "../cloud";
import { type Call, type Route, requireAllowed } from "./call";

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

  const created = cloud.add(`buckets/${body.name}`, project, {
    ...body,
    location: body.location.toUpperCase(),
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
  return { items: call.cloud.list(project, "buckets") };
}

function getBucket(call: Call, name: string): Json {
  const { json, parent } = call.require("storage.buckets.get", bucket(call, name));
  return { ...json, name, projectNumber: parent?.json.projectNumber };
}

function testBucket(call: Call, name: string): Json {
  const asked = call.query.getAll("permissions");
  const invalid = asked.find((one) => !one.startsWith("storage.") || /buckets\.(create|list)$/.test(one));
  if (invalid) throw new Refusal(400, `Permission ${invalid} is not valid for this resource.`);
  return call.test(bucket(call, name), asked);
}

/** Cloud Storage's JSON API. Every object contains the one byte `x`. */
export const STORAGE_ROUTES: readonly Route[] = [
  [/^GET \/storage\/v1\/b$/, listBuckets],
  [/^POST \/storage\/v1\/b$/, createBucket],
  [/^GET \/storage\/v1\/b\/([^/]+)$/, getBucket],
  [
    /^PATCH \/storage\/v1\/b\/([^/]+)$/,
    (call, name) => Object.assign(call.require("storage.buckets.update", bucket(call, name)).json, call.body),
  ],
  [
    /^(GET|PUT) \/storage\/v1\/b\/([^/]+)\/iam$/,
    (call, method, name) =>
      call.iam(method === "GET" ? "getIamPolicy" : "setIamPolicy", "storage.buckets", bucket(call, name)),
  ],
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
