import type { Resource } from "../../../api/store.ts";
import { osLoginAnswer } from "../../../metadata/osLogin.ts";
import { LabApi } from "./labApi.ts";

const SSH = "etcd-ssh@p1.iam.gserviceaccount.com";
const VMS = "etcd-vms@p1.iam.gserviceaccount.com";
const ACCOUNTS = "/iam/v1/projects/p1/serviceAccounts";
const IMPORT = `/oslogin/v1/users/${SSH}:importSshPublicKey?projectId=p1`;
const TOKEN = `/iamcredentials/v1/projects/-/serviceAccounts/${SSH}:generateAccessToken`;
const KEY = { key: "ssh-ed25519 AAAA" };

let lab: LabApi;
let uniqueId: string;
beforeEach(async () => {
  lab = new LabApi();
  uniqueId = String((await lab.must("POST", ACCOUNTS, { accountId: "etcd-ssh" })).uniqueId);
  await lab.must("POST", ACCOUNTS, { accountId: "etcd-vms" });
});
afterEach(() => lab.close());

const policyWith = (role: string) => ({
  policy: { bindings: [{ role, members: [`serviceAccount:${SSH}`] }] },
});

async function grant(onProject: string, onVmAccount: string): Promise<void> {
  await lab.must("POST", "/cloudresourcemanager/v1/projects/p1:setIamPolicy", policyWith(onProject));
  await lab.must("POST", `${ACCOUNTS}/${VMS}:setIamPolicy`, policyWith(onVmAccount));
}

function instance(enableOsLogin: string): Resource {
  return {
    selfLink: "projects/p1/zones/us-west1-c/instances/controller-0",
    tags: {},
    metadata: { items: [{ key: "enable-oslogin", value: enableOsLogin }] },
    networkInterfaces: [{ networkIP: "10.240.0.10" }],
    serviceAccounts: [{ email: VMS, scopes: [] }],
  };
}

test("only the account itself may add a key, and impersonating it needs a role", async () => {
  expect(await lab.refusal("POST", IMPORT, KEY)).toMatch(/^403 End user credentials must match the user/);
  await lab.must("POST", `${ACCOUNTS}/${SSH}:setIamPolicy`, { policy: {} });
  expect(await lab.refusal("POST", TOKEN, {})).toMatch(
    /^403 Permission 'iam.serviceAccounts.getAccessToken' denied/,
  );
});

test.each([
  ["roles/compute.osAdminLogin", "roles/iam.serviceAccountUser", true, true],
  ["roles/compute.osLogin", "roles/iam.serviceAccountUser", true, false],
  ["roles/compute.osAdminLogin", "roles/iam.serviceAccountViewer", false, false],
  ["roles/compute.viewer", "roles/iam.serviceAccountUser", false, false],
])(
  "%s on the project and %s on the VM's account: login %s, sudo %s",
  async (onProject, onVmAccount, login, sudo) => {
    await grant(onProject, onVmAccount);
    const authorize = (policy: string) =>
      osLoginAnswer("authorize", { email: uniqueId, policy }, instance("TRUE"), lab.store);
    expect([authorize("login"), authorize("adminLogin")]).toEqual([{ success: login }, { success: sudo }]);
  },
);

test("a VM sees the user and its key once the key is imported, and only while OS Login is on", async () => {
  await grant("roles/compute.osAdminLogin", "roles/iam.serviceAccountUser");
  const user = (enabled: string) =>
    osLoginAnswer("users", { username: `sa_${uniqueId}` }, instance(enabled), lab.store);
  expect(user("TRUE")).toBeUndefined();
  lab.token = String((await lab.must("POST", TOKEN, {})).accessToken);
  await lab.must("POST", IMPORT, KEY);
  expect(JSON.stringify(user("TRUE"))).toContain(KEY.key);
  expect(user("FALSE")).toBeUndefined();
});
