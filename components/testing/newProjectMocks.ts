import * as pulumi from "@pulumi/pulumi";
import type { Settings } from "../../core/settings/index.ts";
import { MOCK_RUN, type MockRun } from "../engine/mockRun.ts";
import { type Location, locationOf } from "./location.ts";
import { defaultAnswer, isOfNewCluster } from "./lookups.ts";
import { defaultOutputs, idOf, requiredOutputs } from "./resourceOutputs.ts";

/** A resource as the program has declared it. */
export interface MockedResource {
  /** Its type token, such as `gcp:compute/instance:Instance`. */
  readonly type: string;
  /** Its name in Pulumi. */
  readonly name: string;
  readonly inputs: Readonly<pulumi.runtime.MockResourceResult["state"]>;
}

/** Wraps a test's own mocks, and adds what a cluster needs in order to be created in a new project. */
export class NewProjectMocks implements pulumi.runtime.Mocks, MockRun {
  private readonly own: Partial<pulumi.runtime.Mocks>;
  readonly [MOCK_RUN]: MockRun = this;
  readonly resources: MockedResource[] = [];
  private readonly clusters: Settings[] = [];
  /** By ID, so that the cluster reads back a subnet as the program has created it. */
  private readonly states = new Map<string, object>();
  /** The inputs of explicit providers, by `NAME::ID`, which is how a reference to a provider ends. */
  private readonly providers = new Map<string, Partial<Location>>();
  private readonly firstError = Promise.withResolvers<never>();
  /** Rejects with the run's first error. */
  readonly failure = this.firstError.promise;

  constructor(own: Partial<pulumi.runtime.Mocks>) {
    this.own = own;
  }

  addCluster(settings: Settings): void {
    this.clusters.push(settings);
  }

  /** The result never settles, because the SDK would turn an error into an unhandled rejection for every output. */
  readonly fail = (error: unknown): Promise<never> => {
    this.firstError.reject(error);
    return new Promise(() => {});
  };

  async newResource(args: pulumi.runtime.MockResourceArgs): Promise<pulumi.runtime.MockResourceResult> {
    const plain = { ...args, inputs: revealed(args.inputs), location: this.locate(args) };
    this.resources.push({ type: args.type, name: args.name, inputs: plain.inputs });
    try {
      // Mocks that were written for `setMocks` have never seen the stack itself.
      const isStack = args.type === pulumi.runtime.rootPulumiStackTypeName;
      const own = isStack ? undefined : await this.own.newResource?.(args);
      const id = idOf(plain, own?.id);
      const known = (args.id && this.states.get(args.id)) || defaultOutputs(plain);
      const state = { ...known, ...args.inputs, ...own?.state, ...requiredOutputs(plain) };
      this.states.set(id, state);
      if (args.type === "pulumi:providers:gcp") this.providers.set(`${args.name}::${id}`, plain.inputs);
      return { id, state };
    } catch (error) {
      return this.fail(error);
    }
  }

  async call(args: pulumi.runtime.MockCallArgs): Promise<pulumi.runtime.MockCallResult> {
    if (isOfNewCluster(args, this.clusters)) throw providerError(`${args.inputs.name} not found`);
    const answer = defaultAnswer(args, this.locate(args), this.states);
    try {
      return { ...args.inputs, ...answer, ...(await this.own.call?.(args)) };
    } catch (error) {
      // Strict mocks throw for every call that they do not know, which includes the cluster's.
      if (answer) return { ...args.inputs, ...answer };
      throw providerError((error as Error).message);
    }
  }

  private locate({
    inputs,
    provider = "",
  }: pulumi.runtime.MockResourceArgs | pulumi.runtime.MockCallArgs): Location {
    return locationOf(revealed(inputs), this.providers.get(provider.split("::").slice(-2).join("::")));
  }
}

/** The SDK reads a failed call's message from the field that gRPC uses. */
function providerError(message: string): Error {
  return Object.assign(new Error(message), { details: message });
}

/** Removes the wrappers in which the mocks receive secrets. The SDK has moved them up to the top-level inputs. */
function revealed(inputs: object): MockedResource["inputs"] {
  return Object.fromEntries(
    Object.entries(inputs).map(([name, value]) => [name, pulumi.runtime.unwrapRpcSecret(value)]),
  );
}
