import * as pulumi from "@pulumi/pulumi";
import { settled } from "../../../components/engine/settled.ts";
import { EtcdCluster, readEtcdStack, runWithMocks } from "../../../components/index.ts";
import { etcdOutputs } from "./etcdOutputs.ts";
import { CLOUD, graphOf, stackGraphOf } from "./mocks.ts";

const REFERENCE = "pulumi:pulumi:StackReference";
const STACKS: Record<string, object> = {
  "organization/etcd/both": { blue: etcdOutputs("blue"), green: etcdOutputs("green") },
  "organization/etcd/dev": etcdOutputs("etcd", "dev-project"),
  "organization/etcd/prod": etcdOutputs("etcd", "prod-project"),
  "etcd/prod": etcdOutputs("etcd", "prod-project"),
};
/** The first port that every release has given the stack `organization/etcd-on-gce/dev`. */
const RELEASED_PORT = 23_336;

function run(program: () => Promise<unknown>) {
  const newResource: pulumi.runtime.Mocks["newResource"] = ({ type, name, inputs }) => ({
    id: name,
    state: type === REFERENCE ? { outputs: STACKS[inputs.name] ?? {} } : inputs,
  });
  return runWithMocks(program, { project: "etcd-on-gce", stack: "dev", mocks: { newResource } });
}

async function referencesOf(program: () => Promise<unknown>) {
  const { resources } = await run(program);
  return resources.filter(({ type }) => type === REFERENCE).map(({ name }) => name);
}

const portOf = async (index: number, ...read: Parameters<typeof readEtcdStack>) =>
  (await readEtcdStack(...read)).connection(index).port;

describe("stack references", () => {
  test("two clusters of one stack are read through one reference, which has the stack's name", async () => {
    const { resources, outputs } = await run(async () => ({
      blue: (await readEtcdStack("organization/etcd/both", "blue")).outputs.caCertPem,
      green: (await readEtcdStack("organization/etcd/both", "green")).outputs.caCertPem,
    }));
    expect(resources.map(({ type, name }) => [type, name])).toEqual([[REFERENCE, "organization/etcd/both"]]);
    expect(outputs).toEqual({ blue: etcdOutputs("blue").caCertPem, green: etcdOutputs("green").caCertPem });
  });

  test("reads in parallel share one reference for each stack, and the next run has its own", async () => {
    const stacks = ["organization/etcd/dev", "organization/etcd/prod"];
    const program = async () => {
      await Promise.all([...stacks, ...stacks].map((stack) => readEtcdStack(stack)));
    };
    expect([await referencesOf(program), await referencesOf(program)]).toEqual([stacks, stacks]);
  });

  test("with setMocks alone, each read asks the mocks, whose answer may differ from test to test", async () => {
    const program = async () => [await readEtcdStack("o/p/s"), await readEtcdStack("o/p/s")];
    expect((await graphOf(program, etcdOutputs("etcd"))).byType(REFERENCE)).toHaveLength(2);
  });
});

describe("publicOutputs", () => {
  const all = { ...etcdOutputs("etcd"), caKeyPem: "a key", addedLater: "another key" };
  const { kubernetesKeyPem, etcdClientKeyPem, sshAccess, clusterUrn, vmFingerprints, ...expected } =
    etcdOutputs("etcd");

  async function read(exported: Record<string, unknown>) {
    const program = async () => {
      const { outputs, publicOutputs } = await readEtcdStack("o/p/s");
      return {
        value: (await settled(publicOutputs)).value,
        isSecret: await pulumi.isSecret(publicOutputs.subnetSelfLink),
        isSecretInOutputs: await pulumi.isSecret(outputs.subnetSelfLink),
      };
    };
    return (await graphOf(program, exported)).exported;
  }

  test.each([
    ["at the top level", () => ({ ...all, etcdClientKeyPem: pulumi.secret(etcdClientKeyPem) })],
    ["under a name, which makes them one secret", () => ({ etcd: pulumi.secret(all) })],
  ])(
    "has only the contract's outputs without a key, in plain, if they are exported %s",
    async (_, exported) => {
      // An input that turned from secret to plain would rerun a user's Command, so `outputs` has to stay secret.
      expect(await read(exported())).toEqual({ value: expected, isSecret: false, isSecretInOutputs: true });
    },
  );
});

describe("the ports of IAP tunnels", () => {
  test("are those of format f8d4cd7d, however a program names the controller", async () => {
    const { outputs } = await run(async () => ({
      ports: [
        await portOf(2, "organization/etcd/prod"),
        await portOf(0, "organization/etcd/prod"),
        await portOf(0, "organization/etcd/prod", "etcd"),
        await portOf(0, "etcd/prod"),
      ],
    }));
    expect(outputs.ports).toEqual([RELEASED_PORT + 2, RELEASED_PORT, RELEASED_PORT, RELEASED_PORT]);
  });

  test("need no portGroup if a program uses different indexes of two stacks", async () => {
    const { outputs } = await run(async () => ({
      ports: [await portOf(0, "organization/etcd/dev"), await portOf(1, "organization/etcd/prod")],
    }));
    expect(outputs.ports).toEqual([RELEASED_PORT, RELEASED_PORT + 1]);
  });

  test("of two stacks with the same VM names are refused, with both controllers and the fix", async () => {
    const program = async () => ({
      ports: [await portOf(0, "organization/etcd/dev"), await portOf(0, "organization/etcd/prod")],
    });
    await expect(run(program)).rejects.toThrow(
      /etcd-controller-0 \(project dev-project, .* \(project prod-project, .* both need port 23336 .*portGroup: "second"/,
    );
  });

  test("of two clusters are refused in the preview", async () => {
    const program = async () => [
      await portOf(1, "organization/etcd/both", "blue"),
      await portOf(1, "organization/etcd/both", "green"),
    ];
    const outputs = { ...STACKS["organization/etcd/both"] };
    const { error } = await stackGraphOf(program, outputs, CLOUD, { isPreview: true, mayFail: true });
    expect(error).toMatch(/blue-controller-1 .* green-controller-1 .* both need port/);
  });

  test("differ with a portGroup, and the first cluster keeps its own whichever is read first", async () => {
    const { outputs } = await run(async () => ({
      green: await portOf(0, "organization/etcd/both", "green", { portGroup: "green" }),
      blue: await portOf(0, "organization/etcd/both", "blue"),
    }));
    // A later release must keep this port too, or the Commands that use it would rerun.
    expect(outputs).toEqual({ blue: RELEASED_PORT, green: 22_776 });
  });

  test("of a program that also creates a cluster need a portGroup", async () => {
    const program = (portGroup?: string) => async () => ({
      etcd: new EtcdCluster("etcd", { etcdVersion: "3.6.17", sshReach: "iap", controllerCount: 1 }).outputs(),
      port: await portOf(0, "organization/etcd/prod", undefined, { portGroup }),
    });
    await expect(run(program())).rejects.toThrow(/controller-0 \(created by this program\) and to etcd-/);
    expect((await run(program("prod"))).outputs.port).not.toBe(RELEASED_PORT);
  });
});

test("runs of runWithMocks in parallel do not see each other's configuration or resources", async () => {
  const program = async () => {
    await readEtcdStack("organization/etcd/prod");
    return { seen: `${pulumi.getStack()} ${new pulumi.Config().require("team")}` };
  };
  const mocks = { newResource: () => ({ id: "id", state: { outputs: etcdOutputs("etcd") } }) };
  const runs = await Promise.all(
    ["a", "b"].map((name) => runWithMocks(program, { stack: name, config: { team: name }, mocks })),
  );
  expect(runs.map(({ outputs, resources }) => [outputs.seen, resources.length])).toEqual([
    ["a a", 1],
    ["b b", 1],
  ]);
});
