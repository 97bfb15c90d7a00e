import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../../core/json.ts";
import { isConfigSecret } from "../engine/configSecrets.ts";
import { withOwnRuntime } from "../engine/ownRuntime.ts";
import { type MockedResource, NewProjectMocks } from "./newProjectMocks.ts";

export type { MockedResource };

/** The options of {@link runWithMocks}. */
export interface MockOptions {
  /** Mocks for the rest of your program, as `pulumi.runtime.setMocks` takes them. */
  readonly mocks?: Partial<pulumi.runtime.Mocks> | undefined;
  /** The stack's configuration. A key without a namespace gets the project's. Values other than strings become JSON. */
  readonly config?: Readonly<Record<string, unknown>> | undefined;
  /** Like `config`, for values that are set with `--secret`. */
  readonly secrets?: Readonly<Record<string, unknown>> | undefined;
  /** The Pulumi project's name. The default is `project`. */
  readonly project?: string | undefined;
  /** The stack's name. The default is `stack`. */
  readonly stack?: string | undefined;
}

/** What a program has declared. All values are plain, including the secrets. */
export interface MockedStack {
  /** What the program exports. */
  readonly outputs: MockedResource["inputs"];
  /** Every resource and component of the program, sorted by name. */
  readonly resources: readonly MockedResource[];
  /** The Compute Engine instances among the resources. */
  readonly vms: readonly MockedResource[];
  /** The firewall rules among the resources. */
  readonly firewallRules: readonly MockedResource[];
}

/**
 * Runs a program against Pulumi's mocks, as its first `pulumi up` in a new Google Cloud project. It needs no network,
 * `pulumi`, `gcloud` or SSH.
 *
 * - The image, machine type, subnet and service accounts exist and fit, unless your `call` returns other properties for
 *   them. A subnet that the program creates has the range that it declares.
 * - A resource's project and region come from its arguments, its provider, or `gcp:project` and `gcp:region`, in that
 *   order.
 * - Networks, subnets, disks, images and KMS keys get an ID in Google's format, unless your `newResource` returns one
 *   that starts with `projects/`.
 * - Keys and certificates are placeholders.
 * - Pulumi's mocks apply `transformations`, but not `transforms`.
 * - A change to a running cluster cannot be tested this way. Use the command `preview` for that.
 *
 * With Jest, raise `testTimeout`, because Pulumi's SDK can take more than five seconds there. With ts-jest, also set
 * `esModuleInterop` in `tsconfig.json`.
 *
 * @param program creates the resources and returns the stack's outputs, or imports a module that does.
 * @returns a promise that rejects if a cluster refuses the run, or if `program` throws.
 *
 * @example
 * ```ts
 * const { vms } = await runWithMocks(() => new EtcdCluster("etcd", { etcdVersion: "3.6.18" }).outputs());
 * assert.equal(vms.length, 3);
 * ```
 *
 * @example
 * For a program that calls `readEtcdStack`, run a cluster first, and return its outputs as those of the stack reference:
 * ```ts
 * const etcd = await runWithMocks(() =>
 *   new EtcdCluster("etcd", { etcdVersion: "3.6.18", exportSshAccess: true }).outputs(),
 * );
 * const { resources } = await runWithMocks(() => import("./index.ts"), {
 *   mocks: {
 *     newResource: ({ type, name, inputs }) => ({
 *       id: name,
 *       state: type === "pulumi:pulumi:StackReference" ? { outputs: etcd.outputs } : inputs,
 *     }),
 *   },
 * });
 * ```
 */
export function runWithMocks(program: () => unknown, options: MockOptions = {}): Promise<MockedStack> {
  const { project = "project", stack = "stack" } = options;
  const { values, secretKeys } = configOf(project, options);
  return withOwnRuntime(async () => {
    const mocks = new NewProjectMocks(options.mocks ?? {});
    await pulumi.runtime.setMocks(mocks, project, stack, false, "organization");
    pulumi.runtime.setAllConfig(values, secretKeys);
    return Promise.race([runStack(program, mocks), mocks.failure]).finally(pulumi.runtime.disconnectSync);
  });
}

/** Adds the options' configuration to any that the test has set through Pulumi's SDK. */
function configOf(project: string, { config = {}, secrets = {} }: MockOptions) {
  const keyOf = (name: string) => (name.includes(":") ? name : `${project}:${name}`);
  const values = pulumi.runtime.allConfig();
  const secretKeys = [...Object.keys(values).filter(isConfigSecret), ...Object.keys(secrets).map(keyOf)];
  for (const [name, value] of Object.entries({ ...config, ...secrets }))
    values[keyOf(name)] = typeof value === "string" ? value : JSON.stringify(value);
  return { values, secretKeys };
}

async function runStack(program: () => unknown, mocks: NewProjectMocks): Promise<MockedStack> {
  const outputs = await pulumi.runtime.runInPulumiStack(() => exportsOf(program).catch(mocks.fail));
  // This waits for the resources that no output depends on.
  await pulumi.runtime.disconnect();
  const resources = mocks.resources
    .filter(({ type }) => type !== pulumi.runtime.rootPulumiStackTypeName)
    .sort((a, b) => a.name.localeCompare(b.name, "en"));
  // A test that loops over the resources would pass without having checked anything.
  if (resources.length === 0)
    throw new Error(
      "the program created no resources. A module runs only the first time that it is imported: " +
        "have it export a function that creates them, or call jest.resetModules() between tests",
    );
  return {
    outputs: outputs ?? {},
    resources,
    vms: resources.filter(({ type }) => type === "gcp:compute/instance:Instance"),
    firewallRules: resources.filter(({ type }) => type === "gcp:compute/firewall:Firewall"),
  };
}

/** As with Pulumi, a module may export its outputs or a function that returns them, also as its default export. */
async function exportsOf(program: () => unknown): Promise<unknown> {
  const result = await program();
  const exported = isObject(result) && "default" in result ? result.default : result;
  return typeof exported === "function" ? exported() : exported;
}
