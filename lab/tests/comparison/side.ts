import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Policy } from "../../api/iamPolicies.ts";
import { type Resource as ApiResource, Store } from "../../api/store.ts";
import type { PluginDefinition } from "../../plugins/framework/index.ts";
import { tokenOf } from "../../storage/token.ts";
import { type OperationFailed, Provider, type Resource } from "../conformance/harness/provider.ts";
import { labApp, RecordedApi } from "../conformance/harness/recordedApi.ts";
import { UNKNOWN, type Wire, type WireMap } from "../conformance/harness/wire.ts";
import type { Case, LookUpCase, ResourceCase } from "./cases.ts";
import { edited, leavesOf } from "./paths.ts";
import { ACCOUNT, RESOURCES, type ResourceName } from "./resources.ts";

/** What a plugin did in one case. A part is missing if the case did not get that far. */
export interface Observed {
  /** `no change`, `update`, `replace`, `replace, deleting first`, `rejected` or `gone`. */
  plan?: string;
  /** The outputs of the preview. */
  preview?: WireMap;
  /** The outputs of the operation, or those that its failure left in the state. */
  outputs?: WireMap;
  error?: string;
  /** Whether it asked Google to stop a VM. */
  stopsVm?: boolean;
  /** The fields of the API's records that have changed. */
  cloud?: Record<string, Wire>;
  /** The plan of the next run, with the same inputs. */
  nextPlan?: string;
}

/** One set of plugins, with an API of its own that has no hosts. */
export class Side {
  private readonly plugins: Readonly<Record<"gcp" | "tls", PluginDefinition>>;
  private readonly directory = mkdtempSync(join(tmpdir(), "comparison-"));
  private readonly store = new Store(join(this.directory, "state.json"));
  private readonly api = new RecordedApi(labApp(this.store));
  private readonly made = new Map<string, { resource: Resource; preview: WireMap }>();
  private readonly records = new Map<string, ApiResource>();

  constructor(plugins: Readonly<Record<"gcp" | "tls", PluginDefinition>>) {
    this.plugins = plugins;
  }

  /** Creates the resources that every case starts from. */
  async start(): Promise<void> {
    await this.api.start();
    const { url } = this.api;
    await this.plugins.tls.configure?.({});
    await this.plugins.gcp.configure?.({
      project: "etcd-lab",
      region: "us-west1",
      // An account may edit its own OS Login keys without impersonation.
      accessToken: tokenOf({ email: ACCOUNT, scopes: [] }),
      computeCustomEndpoint: `${url}/compute/v1/`,
      iamBetaCustomEndpoint: `${url}/iam/v1/`,
      osLoginCustomEndpoint: `${url}/oslogin/v1/`,
    });
    for (const name of Object.keys(RESOURCES) as ResourceName[]) {
      const { type } = RESOURCES[name];
      const resource = await this.providerOf(type).make(type, this.inputsOf(name));
      const { outputs: preview } = await this.providerOf(type).create(type, resource.inputs, true);
      this.made.set(name, { resource, preview });
    }
    for (const { path, resource } of this.store.list(""))
      if (!path.includes("/operations/")) this.records.set(path, resource);
  }

  async stop(): Promise<void> {
    await this.api.stop();
    rmSync(this.directory, { recursive: true });
  }

  async observe(one: Case): Promise<Observed> {
    this.resetCloud();
    return "lookUp" in one ? this.lookUp(one) : this.change(one);
  }

  private lookUp({ lookUp, args }: LookUpCase): Promise<Observed> {
    return this.providerOf(lookUp)
      .invoke(lookUp, args)
      .then(
        (outputs) => ({ outputs }),
        ({ message }: Error) => ({ error: message }),
      );
  }

  private async change({
    resource: name,
    inputs: edits = {},
    byHand,
    ignoreChanges = [],
    stockout,
    operation,
  }: ResourceCase): Promise<Observed> {
    const { type } = RESOURCES[name];
    const provider = this.providerOf(type);
    const { resource: made, preview } = this.made.get(name) as { resource: Resource; preview: WireMap };
    if (operation === "create")
      return {
        preview,
        outputs: made.outputs,
        cloud: leavesOf(comparableRecord(this.records.get(made.id) ?? {})),
      };
    if (operation === "get")
      return {
        outputs: (await provider.read(type, { id: made.id, inputs: {}, outputs: {} }))?.outputs ?? {},
      };
    if (byHand) this.editRecord(made.id, byHand);
    const old = byHand ? await provider.read(type, made) : made;
    if (!old) return { plan: "gone" };
    if (stockout) this.store.put("lab/conditions", { stockouts: [{ zone: "us-west1-a" }] });

    const { inputs, failures } = await provider.check(type, edited(this.inputsOf(name), edits));
    if (failures.length > 0) return { plan: "rejected", error: failures.join("\n") };
    const plan = async (state: Resource) => {
      const { changes, replaces, deleteBeforeReplace } = await provider.diff(type, state, inputs, [
        ...ignoreChanges,
      ]);
      if (changes === "NONE") return "no change";
      return replaces.length === 0 ? "update" : `replace${deleteBeforeReplace ? ", deleting first" : ""}`;
    };
    const remove = () => provider.delete(type, old);
    if (operation === "delete") return this.carryOut(() => remove().then(() => undefined), plan);
    if (operation === "recreate")
      return this.carryOut(() => remove().then(() => provider.create(type, inputs)), plan);

    const planned = await plan(old).catch(() => "rejected");
    if (planned !== "update") return { plan: planned };
    const update = (isPreview: boolean) => provider.update(type, old, inputs, isPreview, [...ignoreChanges]);
    const previewed = { plan: planned, preview: (await update(true)).outputs };
    if (Object.values(edits).includes(UNKNOWN)) return previewed;
    return { ...previewed, ...(await this.carryOut(() => update(false), plan)) };
  }

  private async carryOut(
    run: () => Promise<Resource | undefined>,
    plan: (state: Resource) => Promise<string>,
  ): Promise<Observed> {
    const before = this.cloud();
    this.api.take();
    const observed: Observed = {};
    const state = await run().catch(({ message, partial }: OperationFailed) => {
      observed.error = message;
      return partial && { ...partial, inputs: {} };
    });
    const after = this.cloud();
    const changed = Object.keys({ ...before, ...after }).filter((path) => before[path] !== after[path]);
    return {
      ...observed,
      ...(state && { outputs: state.outputs, nextPlan: await plan(state) }),
      stopsVm: this.api.take().some(({ path }) => /\/stop\b/.test(path)),
      cloud: Object.fromEntries(changed.map((path) => [path, after[path] ?? null])),
    };
  }

  private resetCloud(): void {
    for (const { path } of this.store.list("")) if (!this.records.has(path)) this.store.remove(path);
    for (const [path, record] of this.records)
      if (!isDeepStrictEqual(this.store.get(path), record)) this.store.put(path, record);
  }

  private cloud(): Record<string, Wire> {
    const records = this.store.list("").filter(({ path }) => !path.includes("/operations/"));
    return leavesOf(
      Object.fromEntries(
        records.map(({ path, resource }) => [
          path.split("/").slice(-2).join("/"),
          comparableRecord(resource),
        ]),
      ),
    );
  }

  private editRecord(path: string, byHand: NonNullable<ResourceCase["byHand"]>): void {
    const record = this.store.get(path);
    if (byHand === "deleted") this.store.remove(path);
    else if (Object.keys(byHand).length > 0) this.store.put(path, edited(record as WireMap, byHand));
  }

  private inputsOf(name: ResourceName): WireMap {
    return RESOURCES[name].inputs((other) => this.made.get(other)?.resource.outputs ?? {});
  }

  private providerOf(token: string): Provider {
    return new Provider(token.startsWith("tls:") ? this.plugins.tls : this.plugins.gcp);
  }
}

/** An IAM policy becomes the set of its grants, because their order means nothing. */
function comparableRecord({ policy, ...record }: ApiResource): WireMap {
  const { bindings = [] } = (policy ?? {}) as Policy;
  const grants = bindings.flatMap(({ role, members = [] }) =>
    members.map((member) => [`${role} ${member}`, true]),
  );
  return { ...record, grants: Object.fromEntries(grants) } as WireMap;
}
