import { type ControllerState, clusterIn } from "../../../../cli/clusterState.ts";
import { accessOf, controllerNamesIn, pulumiConnectsInside } from "../../../../cli/ssh/access.ts";
import type { StateResource } from "../../../../core/stackExport.ts";

const resource = (type: string, name: string, outputs: object, inputs: object = {}): StateResource => ({
  urn: `urn:pulumi:dev::etcd-on-gce::${type}::${name}`,
  type,
  name,
  inputs: inputs as Record<string, unknown>,
  outputs: outputs as Record<string, unknown>,
});

const STATE = [
  resource("tls:index:PrivateKey", "etcd-deploy-key", { privateKeyOpenssh: "KEY\n" }),
  resource("tls:index:PrivateKey", "controller-1-host-key", { publicKeyOpenssh: "ssh-ed25519 AAAA1\n" }),
  instance("controller-10"),
  instance("controller-1"),
];

function instance(name: string, ...accessConfigs: object[]): StateResource {
  const networkInterfaces = [{ networkIp: "10.240.0.11", accessConfigs }];
  return resource("gcp:compute:Instance", name, {
    name,
    zone: "us-west1-b",
    project: "p-1",
    networkInterfaces,
  });
}

const PROXY = { host: "198.51.100.4", user: "jump", port: 2222, hostKey: "ssh-ed25519 BBBB" };
const BEHIND = [
  ...STATE,
  resource("command:remote:Command", "member-1-install", {}, { connection: { proxy: PROXY } }),
];

test("lists the controllers in the state in order", () => {
  expect(controllerNamesIn(STATE)).toEqual(["controller-1", "controller-10"]);
});

test("uses an IAP tunnel without a public address or a bastion", () => {
  expect(accessOf(STATE, "controller-1", { outside: true })).toEqual({
    way: "iap",
    privateKey: "KEY\n",
    knownHosts: "controller-1 ssh-ed25519 AAAA1\n",
    target: "etcd-deploy@10.240.0.11",
    options: {
      HostKeyAlias: "controller-1",
      ProxyCommand:
        "gcloud compute start-iap-tunnel controller-1 22 --listen-on-stdin --zone=us-west1-b --project=p-1 --verbosity=error",
      ConnectTimeout: "60",
    },
  });
});

test.each([
  ["sa_123", "sa_123"],
  ["-oProxyCommand=true", "etcd-deploy"],
])("a VM whose metadata names the OS Login user %s is logged in to as %s", (named, user) => {
  const { outputs } = instance("controller-1");
  const vm = resource("gcp:compute:Instance", "controller-1", {
    ...outputs,
    metadata: { "etcd-os-login-user": named },
  });
  expect(accessOf([...STATE.slice(0, 2), vm], "controller-1").target).toBe(`${user}@10.240.0.11`);
});

test("also accepts the host key that a run has not finished replacing", () => {
  const knownHostsWith = (hostKey: string) => {
    const install = resource("command:remote:Command", "member-1-install", {}, { connection: { hostKey } });
    return accessOf([...STATE, install], "controller-1").knownHosts;
  };
  expect(knownHostsWith("ssh-ed25519 OLD")).toBe(
    "controller-1 ssh-ed25519 AAAA1\ncontroller-1 ssh-ed25519 OLD\n",
  );
  expect(knownHostsWith("ssh-ed25519 AAAA1")).toBe("controller-1 ssh-ed25519 AAAA1\n");
});

test("connects directly to a public address", () => {
  const state = [...STATE.slice(0, 2), instance("controller-1", { natIp: "203.0.113.9" })];
  expect(accessOf(state, "controller-1", { outside: true })).toMatchObject({
    way: "direct",
    target: "etcd-deploy@203.0.113.9",
    options: { HostKeyAlias: "controller-1" },
  });
});

test("connects through a bastion, whose host key is pinned too", () => {
  expect(accessOf(BEHIND, "controller-1", { outside: true })).toMatchObject({
    way: "bastion",
    target: "etcd-deploy@10.240.0.11",
    bastion: { target: "jump@198.51.100.4", port: 2222 },
    knownHosts: "controller-1 ssh-ed25519 AAAA1\nbastion ssh-ed25519 BBBB\n",
  });
});

test.each([STATE, BEHIND])("connects directly to the internal address from inside the VPC", (...state) => {
  const access = accessOf(state, "controller-1", { inside: true });
  expect(access).toMatchObject({ way: "direct", target: "etcd-deploy@10.240.0.11" });
  expect(access.options).toEqual({ HostKeyAlias: "controller-1" });
  expect(access.bastion).toBeUndefined();
});

test("by default, uses the internal address if Pulumi does, and the tunnel otherwise", () => {
  const dialled = (host: string) => [
    ...STATE,
    resource("command:remote:Command", "member-1-install", {}, { connection: { host } }),
  ];
  expect(accessOf(dialled("10.240.0.11"), "controller-1").way).toBe("direct");
  expect(accessOf(dialled("10.240.0.11"), "controller-1", { outside: true }).way).toBe("iap");
  expect(accessOf(dialled("127.0.0.1"), "controller-1").way).toBe("iap");
  expect(accessOf(BEHIND, "controller-1").way).toBe("bastion");
  const states = [dialled("10.240.0.11"), dialled("127.0.0.1"), BEHIND];
  expect(states.map((state) => pulumiConnectsInside(clusterIn(state).controllers))).toEqual([
    true,
    false,
    false,
  ]);
});

test("Pulumi connects inside if it dials the address of any one controller", () => {
  const install = resource(
    "command:remote:Command",
    "member-1-install",
    {},
    { connection: { host: "10.240.0.11" } },
  );
  const [dialled] = clusterIn([...STATE, install]).controllers.filter(({ index }) => index === 1) as [
    ControllerState,
  ];
  expect(pulumiConnectsInside([{ ...dialled, ip: "10.240.0.10", phases: {} }, dialled])).toBe(true);
});

test.each([{ host: "10.240.0.11" }, { host: "10.240.0.11", proxy: PROXY }])(
  "the connection of an earlier restore does not override the current route: %j",
  (connection) => {
    const state = [
      ...STATE,
      resource("command:remote:Command", "member-1-restore-0123456789abcdef", {}, { connection }),
      resource("command:remote:Command", "member-1-install", {}, { connection: { host: "127.0.0.1" } }),
    ];
    expect(accessOf(state, "controller-1").way).toBe("iap");
  },
);

test("the error names what is missing from the state", () => {
  expect(() => accessOf(STATE, "controller-7", { outside: true })).toThrow(
    "controller: got controller-7; the stack has controller-1, controller-10",
  );
  expect(() => accessOf([], "controller-0", { outside: true })).toThrow("disasters.md#recover-the-state");
  expect(() => accessOf(STATE, "controller-10", { outside: true })).toThrow(
    "controller-10-host-key is not in the stack's state",
  );
});
