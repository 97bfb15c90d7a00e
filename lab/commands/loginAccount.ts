import type { Policy } from "../api/iamPolicies.ts";
import type { Command } from "./command.ts";
import { callService, PROJECT } from "./shared/api.ts";
import { UsageError } from "./shared/labError.ts";

/** Does what docs/operate/networks-and-ssh.md#os-login asks an administrator to do with `gcloud`. */
export const loginAccount: Command = {
  name: "login-account",
  usage: "NAME [ROLE]",
  summary: "create a service account for osLoginServiceAccount, or change its role; prints its email",
  async run([name, role = "roles/compute.osAdminLogin", ...more]) {
    if (!name || more.length > 0) throw new UsageError("give the account's name, such as etcd-ssh");
    const email = `${name}@${PROJECT}.iam.gserviceaccount.com`;
    await post("iam", "/serviceAccounts", { accountId: name }).catch((error: Error) => {
      if (!error.message.includes("already exists")) throw error;
    });
    const member = `serviceAccount:${email}`;
    const { bindings = [] }: Policy = JSON.parse(await post("cloudresourcemanager", ":getIamPolicy", {}));
    const others = bindings.filter(({ members }) => !members?.includes(member));
    await post("cloudresourcemanager", ":setIamPolicy", {
      policy: { bindings: [...others, { role, members: [member] }] },
    });
    console.log(email);
    return 0;
  },
};

function post(service: string, path: string, body: object): Promise<string> {
  return callService(service, "POST", path, JSON.stringify(body));
}
