import { addresses } from "./addresses.ts";
import { refuseByPolicy } from "./conditions/policies.ts";
import { stockoutOf } from "./conditions/stockout.ts";
import { disks } from "./disks.ts";
import {
  ApiError,
  alreadyExists,
  invalid,
  notFound,
  notImplemented,
  required,
  requireUnused,
} from "./errors.ts";
import { firewalls } from "./firewalls.ts";
import { familyImage, images } from "./images.ts";
import { instances } from "./instances.ts";
import type { Context, Kind, Target } from "./kind.ts";
import { listing } from "./listing.ts";
import { checkLocation, zoneAt, zonesAt } from "./locations.ts";
import { machineTypes } from "./machineTypes.ts";
import { networks, routers, subnetworks } from "./networks.ts";
import { mustBeReady, Operations } from "./operations.ts";
import { baseName } from "./paths.ts";
import { SerialPorts } from "./serialPort.ts";
import { snapshots } from "./snapshots.ts";
import { stopEventOf } from "./stopEvents.ts";
import { newResource, type Resource, withoutUnset } from "./store.ts";

const KINDS: Readonly<Record<string, Kind>> = {
  networks,
  subnetworks,
  firewalls,
  routers,
  addresses,
  disks,
  snapshots,
  images,
  instances,
};
/** `projects/P/SCOPE/COLLECTION/NAME/ACTION`, where NAME and ACTION are optional. */
const PATH =
  /^projects\/([^/]+)\/(aggregated|global|(?:regions|zones)\/[^/]+)\/(\w+)(?:\/([^/]+))?(?:\/([^/]+))?\/?$/;
const NAME = "(?:[a-z](?:[-a-z0-9]{0,61}[a-z0-9])?)";

/** A request to the compute API. */
export interface Request {
  readonly method: string;
  /** Relative to `/compute/v1/`. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: Resource;
  /** False for a request from a Pulumi plugin. */
  readonly isByHand: boolean;
}

/** Compute Engine's REST API: the parts that the program and Google's provider use. */
export class Compute {
  private readonly context: Context;
  readonly operations: Operations;
  private readonly serialPorts: SerialPorts;

  constructor(context: Context) {
    this.context = context;
    this.operations = new Operations(context, KINDS);
    this.serialPorts = new SerialPorts(context);
  }

  async answer({ method, path, query, body: sent, isByHand }: Request): Promise<Resource> {
    if (method === "GET" && /^projects\/[^/]+\/zones\/[^/]+$/.test(path)) return zoneAt(path);
    if (method === "GET" && /^projects\/[^/]+\/zones$/.test(path))
      return listing(path, zonesAt(path), query.filter);
    const [, project = "", scope = "", collection = "", name, action] = PATH.exec(path) ?? [];
    checkLocation(scope);
    const body = withoutUnset(sent);
    const all = `projects/${project}/${scope}/${collection}`;
    const at: Target = { project, scope, path: `${all}/${name ?? String(body.name)}` };
    const { store } = this.context;
    const call = `${method} ${name ? (action ? "action" : "one") : "all"}`;
    if (call === "GET all" && collection === "machineTypes")
      return listing(all, machineTypes(at), query.filter);
    if (call === "GET all" && scope === "aggregated" && collection in KINDS)
      return aggregated(all, collection, store.list(`projects/${project}/`));
    if (call === "GET one" && collection === "operations") return found(store.get(at.path), at.path);
    if (call === "GET action" && collection === "images" && name === "family")
      return familyImage(project, action ?? "", store);
    if (call === "GET action" && collection === "instances" && action === "serialPort")
      return this.serialPorts.output(found(store.get(at.path), at.path), at, query.port);

    const kind = KINDS[collection];
    if (kind && scope.startsWith(kind.scope)) {
      const change = { collection, kind, at, body, sent, isByHand };
      if (call === "GET all") {
        const made = store.list(`${all}/`).map(({ resource }) => resource);
        return listing(all, [...(kind.builtIn?.(project) ?? []), ...made], query.filter);
      }
      if (call === "GET one") return this.find(change);
      if (call === "POST all") return this.insert(change);
      if (call === "DELETE one") return this.delete(change);
      if (call === "PATCH one" && kind.patchable) return this.patch(change, kind.patchable.split(" "));
      const verb = call === "PUT one" ? "update" : (action ?? "");
      if (method !== "GET" && kind.actions?.[verb]) return this.act(change, verb, query);
    }
    throw notImplemented(`${method} /compute/v1/${path}`);
  }

  private find({ kind, at }: Change): Resource {
    const given = kind.builtIn?.(at.project).find(({ name }) => name === baseName(at.path));
    return found(this.context.store.get(at.path) ?? given, at.path);
  }

  private async insert({ collection, kind, at, body }: Change): Promise<Resource> {
    const { context } = this;
    const { store } = context;
    checkFields(body, kind);
    const missing = kind.required.split(" ").find((field) => body[field] === undefined);
    if (missing) throw required(`resource.${missing}`);
    if (!new RegExp(`^${NAME}$`).test(String(body.name)))
      throw invalid("resource.name", body.name, `Must be a match of regex '${NAME}'`);
    if (store.get(at.path)) throw alreadyExists(at.path);
    refuseByPolicy({ collection, type: "insert", at, body }, store);
    const resource = newResource(kind.complete(body, at, context), at, store);
    store.put(at.path, resource);
    const failure = kind.insertError?.(resource, at, context);
    try {
      if (!failure) await kind.provision?.(resource, at, context);
      await kind.changed?.(context);
    } catch (error) {
      // As on GCE, a failed insert leaves nothing behind.
      await kind.deprovision?.(resource, at, context).catch(() => undefined);
      store.remove(at.path);
      throw error;
    }
    return this.operations.begin({ collection, type: "insert", at, failure });
  }

  private async patch(change: Change, patchable: readonly string[]): Promise<Resource> {
    const { collection, kind, at, body, sent } = change;
    const { context } = this;
    checkFields(body, kind);
    const before = this.find(change);
    const fixed = Object.keys(body).find(
      (field) =>
        !patchable.includes(field) && baseName(String(body[field])) !== baseName(String(before[field])),
    );
    if (fixed) throw invalid(`resource.${fixed}`, body[fixed], "The field cannot be changed.");
    kind.checkPatch?.(body, before);
    mustBeReady(context.store, at.path, ["delete"]);
    refuseByPolicy({ collection, type: "patch", at, body, before }, context.store);
    context.store.put(at.path, kind.complete(withoutUnset({ ...before, ...sent }), at, context));
    await kind.changed?.(context);
    return this.operations.begin({ collection, type: "patch", at });
  }

  private async delete(change: Change): Promise<Resource> {
    const { collection, kind, at } = change;
    const resource = this.find(change);
    mustBeReady(this.context.store, at.path, ["insert", "delete"]);
    requireUnused(at.path, resource.users);
    kind.checkDelete?.(resource, at, this.context);
    this.recordIfStop("delete", resource, change);
    return this.operations.begin({ collection, type: "delete", at });
  }

  private async act(change: Change, verb: string, query: Request["query"]): Promise<Resource> {
    const { collection, kind, at, body } = change;
    const { store } = this.context;
    const resource = found(store.get(at.path), at.path);
    mustBeReady(store, at.path, ["delete"]);
    refuseByPolicy({ collection, type: verb, at, body }, store);
    const type = verb === "startWithEncryptionKey" ? "start" : verb;
    const failure = ["start", "resume"].includes(type) ? stockoutOf(resource, at, store) : undefined;
    this.recordIfStop(type, resource, change);
    const changed =
      !failure && (await kind.actions?.[verb]?.({ ...at, resource, body, query }, this.context));
    if (changed) store.put(at.path, changed);
    if (changed) await kind.changed?.(this.context);
    return this.operations.begin({ collection, type, at, failure });
  }

  private recordIfStop(operation: string, resource: Resource, { isByHand }: Change): void {
    const event = stopEventOf(operation, resource, isByHand);
    if (event) this.context.recordStop(event);
  }
}

/** A request that changes something. */
interface Change {
  readonly collection: string;
  readonly kind: Kind;
  readonly at: Target;
  /** The body without its unset fields. An empty list counts as unset. */
  readonly body: Resource;
  readonly sent: Resource;
  readonly isByHand: boolean;
}

function found(resource: Resource | undefined, path: string): Resource {
  if (!resource) throw notFound(path);
  return resource;
}

function checkFields(body: Resource, { fields }: Kind): void {
  const unknown = Object.keys(body).find((field) => !fields.split(" ").includes(field));
  if (!unknown) return;
  const message = `Invalid JSON payload received. Unknown name "${unknown}": Cannot find field.`;
  throw new ApiError(400, "badRequest", message);
}

/** Lists every resource of a collection, grouped by zone or region. */
function aggregated(
  path: string,
  wanted: string,
  all: readonly { path: string; resource: Resource }[],
): Resource {
  const items: Record<string, Record<string, Resource[]>> = {};
  for (const { path: at, resource } of all) {
    const [, scope = "", collection] = /^projects\/[^/]+\/((?:zones|regions)\/[^/]+)\/(\w+)\//.exec(at) ?? [];
    if (collection === wanted) items[scope] = { [wanted]: [...(items[scope]?.[wanted] ?? []), resource] };
  }
  return { id: path, items };
}
