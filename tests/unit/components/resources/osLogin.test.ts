import * as pulumi from "@pulumi/pulumi";
import { endRun } from "../../../../components/engine/endRun.ts";
import { acceptedPlan } from "../../../../components/planning/acceptedPlan.ts";
import { VmAccess } from "../../../../components/resources/vmAccess.ts";
import { OS_LOGIN_USER_KEY } from "../../../../core/controller/login.ts";
import { parseSettings } from "../../core/settings/parsed.ts";
import { build, cloudOf, marksOf } from "../build.ts";
import { CLOUD, type Cloud, type Graph, graphOf } from "../mocks.ts";

jest.mock("../../../../components/engine/endRun", () => ({
  ...jest.requireActual("../../../../components/engine/endRun"),
  endRun: jest.fn(),
}));
const waitForLogin = jest.spyOn(VmAccess.prototype, "waitForLogin");

const ACCOUNT = "etcd-ssh@p.iam.gserviceaccount.com";
const ON = { osLoginServiceAccount: ACCOUNT };
const KEY = "ssh-ed25519 PUBLIC(etcd-deploy-key)";

function withAccount(cloud: Cloud, account: object = {}): Cloud {
  return (token, asked) => {
    if (token.endsWith(":getAccount")) return { ...asked, uniqueId: "123", ...account };
    return token.endsWith(":getClientConfig") ? { project: "p" } : cloud(token, asked);
  };
}

/** An input's value, whether or not it is a secret. */
function plain(input: unknown): Record<string, unknown> {
  const { value = input } = input as { value?: unknown };
  return value as Record<string, unknown>;
}

const only = (graph: Graph, type: string) => {
  const [found, ...others] = graph.byType(type);
  if (!found || others.length > 0) throw new Error(`expected exactly one ${type}`);
  return found;
};

afterEach(() => pulumi.runtime.setAllConfig({}));

test("without the setting there is no OS Login resource, and the key is in the metadata", async () => {
  const graph = await build();
  expect(graph.resources.filter(({ name }) => name.includes("os-login"))).toEqual([]);
  const metadata = plain(graph.one("controller-0").inputs.metadata);
  expect(metadata).toMatchObject({ "enable-oslogin": "FALSE", "ssh-keys": `etcd-deploy:${KEY}` });
  expect(metadata).not.toHaveProperty(OS_LOGIN_USER_KEY);
});

test("the key goes to the account's profile before any VM turns OS Login on, and Pulumi logs in as that account", async () => {
  const graph = await build(ON, undefined, withAccount(CLOUD));
  const [key, grant] = [only(graph, ":SshPublicKey"), only(graph, ":IAMMember")];
  expect(key.inputs).toEqual({ user: ACCOUNT, key: KEY, project: "p" });
  expect(grant.inputs).toEqual({
    serviceAccountId: "accounts/etcd-service-account",
    role: "roles/iam.serviceAccountUser",
    member: `serviceAccount:${ACCOUNT}`,
  });
  for (const index of [0, 1, 2]) {
    const metadata = plain(graph.one(`controller-${index}`).inputs.metadata);
    expect(metadata).toMatchObject({ "enable-oslogin": "TRUE", [OS_LOGIN_USER_KEY]: "sa_123" });
    expect(metadata).not.toHaveProperty("ssh-keys");
    expect(graph.optionsOf(`controller-${index}`).dependencies).toEqual(
      expect.arrayContaining([key.name, grant.name]),
    );
    expect(plain(graph.one(`member-${index}-install`).inputs.connection)).toMatchObject({
      user: "sa_123",
      hostKey: `ssh-ed25519 PUBLIC(controller-${index}-host-key)`,
    });
  }
  expect(waitForLogin).toHaveBeenCalledWith("id-of-controller-2");
});

test("the program grants nothing on a VM account that it did not create", async () => {
  const graph = await build(
    { ...ON, serviceAccountEmail: "vms@p.iam.gserviceaccount.com" },
    undefined,
    withAccount(CLOUD),
  );
  expect(graph.byType(":IAMMember")).toEqual([]);
});

test.each([
  ["on", {}, ON],
  ["off", ON, {}],
])("switching it %s changes no VM's fingerprint, and stops nothing", async (_, before, after) => {
  expect(marksOf(after)).toEqual(marksOf(before));
  expect((await build(after, before, withAccount(cloudOf(before)))).questions).toEqual([]);
});

test("another account gets its own key and provider, so that the old provider can delete the old key", async () => {
  const namesFor = async (osLoginServiceAccount: string) => {
    const graph = await build({ osLoginServiceAccount }, undefined, withAccount(CLOUD));
    return [only(graph, ":SshPublicKey").name, only(graph, "providers:gcp").name];
  };
  const before = await namesFor(ACCOUNT);
  for (const name of await namesFor("other@p.iam.gserviceaccount.com")) expect(before).not.toContain(name);
});

test.each([
  ["up@p.iam.gserviceaccount.com", '["up@p.iam.gserviceaccount.com"]'],
  [ACCOUNT, undefined],
])(
  "a stack that impersonates %s passes on its credentials as a secret, and the delegation chain",
  async (caller, chain) => {
    pulumi.runtime.setAllConfig({
      "gcp:impersonateServiceAccount": caller,
      "gcp:credentials": "CREDENTIALS",
    });
    const { inputs } = only(await build(ON, undefined, withAccount(CLOUD)), "providers:gcp");
    expect(inputs).toMatchObject({
      impersonateServiceAccount: ACCOUNT,
      credentials: { value: "CREDENTIALS" },
    });
    expect(inputs.impersonateServiceAccountDelegates).toBe(chain);
  },
);

// Given only the address, IAM does not reveal that an account is missing.
const DENIED = "Error 403: Permission 'iam.serviceAccounts.get' denied on resource (or it may not exist).";
const missing: Cloud = (token, asked) => {
  if (token.endsWith(":getAccount")) throw new Error(`googleapi: ${DENIED}`);
  return CLOUD(token, asked);
};

test.each([
  ["is disabled", withAccount(CLOUD, { disabled: true }), "it is disabled"],
  ["does not exist", missing, DENIED],
])("an account that %s is refused with the plan", async (_, cloud, reason) => {
  jest.mocked(endRun).mockImplementation((message) => Promise.reject(message));
  const plan = () =>
    acceptedPlan(parseSettings(ON).settings, {}, new pulumi.ComponentResource("a:b:C", "c"), "c").catch(
      String,
    );
  const { exported } = await graphOf(plan, {}, cloud);
  expect(exported).toContain(`osLoginServiceAccount: got "${ACCOUNT}"; `);
  expect(exported).toContain(reason);
});

describe("with gcp:externalCredentials, which the provider never combines with impersonation,", () => {
  async function planAs(serviceAccountEmail: string): Promise<unknown> {
    jest.mocked(endRun).mockImplementation((message) => Promise.reject(message));
    const credentials = { audience: "pool", identityToken: "SECRET-TOKEN", serviceAccountEmail };
    const plan = () => {
      pulumi.runtime.setAllConfig({ "gcp:externalCredentials": JSON.stringify(credentials) });
      const component = new pulumi.ComponentResource("a:b:C", "c");
      return acceptedPlan(parseSettings(ON).settings, {}, component, "c").then(() => "accepted", String);
    };
    return (await graphOf(plan, {}, withAccount(CLOUD))).exported;
  }

  test("another account is refused, because the key would be imported as the wrong user", async () => {
    const refusal = await planAs("up@p.iam.gserviceaccount.com");
    expect(refusal).toMatch(
      /osLoginServiceAccount: .*gcp:externalCredentials.*GOOGLE_APPLICATION_CREDENTIALS/,
    );
    expect(refusal).not.toContain("SECRET-TOKEN");
  });

  test("the login account itself is accepted", async () => {
    expect(await planAs(ACCOUNT)).toBe("accepted");
  });
});
