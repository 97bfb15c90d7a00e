import * as pulumi from "@pulumi/pulumi";
import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster.ts";
import { settingsArgs } from "../../../../core/settings/index.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { type Registered, type Step, stackGraphOf } from "../mocks.ts";
import { optionsOf } from "./options.ts";
import type { Stack } from "./stacks.ts";

type Fields = Record<string, unknown>;

/** The parts of the SDK's request to register a resource that the mocks are not given. */
interface Registration {
  getType(): string;
  getName(): string;
  getObject(): { toJavaScript(): Fields };
  getPropertydependenciesMap(): Map<string, { getUrnsList(): string[] }>;
}

interface OutputsRegistration {
  getUrn(): string;
  getOutputs(): { toJavaScript(): Fields };
}

interface Monitor {
  registerResource(request: Registration): void;
  registerResourceOutputs(request: OutputsRegistration): void;
}

/** The SDK reports dependencies only for inputs, so the stack's outputs become the inputs of a resource of this type. */
const OUTPUTS = "test:index:Outputs";

class Outputs extends pulumi.CustomResource {}

/** Runs an `up` against the mocks, and returns every resource and output that the program declares. */
export async function declarationsOf(stack: Stack): Promise<{ resources: Fields; outputs: Fields }> {
  const declared: pulumi.ResourceTransformationArgs[] = [];
  let registrations: [Registration][] = [];
  let componentOutputs: [OutputsRegistration][] = [];
  const program = () => {
    const monitor = pulumi.runtime.getMonitor() as unknown as Monitor;
    registrations = jest.spyOn(monitor, "registerResource").mock.calls;
    componentOutputs = jest.spyOn(monitor, "registerResourceOutputs").mock.calls;
    pulumi.runtime.setAllConfig({ ...stack.providerSettings });
    pulumi.runtime.registerStackTransformation((args) => {
      if (args.type !== OUTPUTS) declared.push(args);
      return undefined;
    });
    const outputs = new EtcdCluster(
      "etcd",
      settingsArgs({ ...REQUIRED, ...stack.settings }) as EtcdClusterArgs,
    ).outputs();
    new Outputs(OUTPUTS, "outputs", outputs);
    return outputs;
  };
  const applied = new Set<string>();
  await stackGraphOf(program, stack.lastOutputs, stack.cloud?.(applied), {
    step(resource) {
      applied.add(resource.name);
      return secretOutputsOf(resource);
    },
  });

  const requestFor = (type: string, name: string) =>
    registrations.find(([request]) => request.getType() === type && request.getName() === name)?.[0];
  const resources: Fields = {};
  for (const declaration of declared) {
    const { type, name, props, resource } = declaration;
    // A resource that is only read has no such request.
    const request = requestFor(type, name);
    const { value: urn } = await settled(resource.urn);
    const outputs = componentOutputs.find(([registered]) => registered.getUrn() === urn)?.[0];
    resources[`${name} (${type})`] = withoutEmpty({
      inputs: request?.getObject().toJavaScript() ?? (await settled(props)).value,
      inputsWaitFor: request && dependenciesOf(request),
      options: await optionsOf(declaration),
      outputs: outputs?.getOutputs().toJavaScript(),
    });
  }
  return { resources, outputs: outputsIn(requestFor(OUTPUTS, "outputs") as Registration) };
}

/** The engine makes a private key secret, and so every input that is built from it. Pulumi's mocks do not. */
function secretOutputsOf({ type, name }: Registered): Step | undefined {
  if (!type.endsWith(":PrivateKey")) return undefined;
  return {
    privateKeyPem: pulumi.secret(`KEY(${name})`),
    privateKeyOpenssh: pulumi.secret(`SSHKEY(${name})`),
  };
}

function outputsIn(request: Registration): Fields {
  const dependencies = dependenciesOf(request);
  const values = Object.entries(request.getObject().toJavaScript());
  return Object.fromEntries(values.map(([name, value]) => [name, { value, waitsFor: dependencies[name] }]));
}

/** The names of the resources that each input depends on. */
function dependenciesOf(request: Registration): Fields {
  const dependencies: Fields = {};
  request.getPropertydependenciesMap().forEach((urns, input) => {
    const names = urns.getUrnsList().map((urn) => urn.split("::").at(-1));
    if (names.length > 0) dependencies[input] = names.sort();
  });
  return dependencies;
}

function withoutEmpty(sections: Record<string, object | undefined>): Fields {
  const hasContent = (section: object = {}) => Object.values(section).some((value) => value !== undefined);
  return Object.fromEntries(Object.entries(sections).filter(([, section]) => hasContent(section)));
}
