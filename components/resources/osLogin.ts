import { getClientConfig } from "@pulumi/gcp/organizations/getClientConfig.js";
import { SshPublicKey } from "@pulumi/gcp/oslogin/sshPublicKey.js";
import { Provider, type ProviderArgs } from "@pulumi/gcp/provider.js";
import type { Account } from "@pulumi/gcp/serviceaccount/account.js";
import { getAccount, getAccountOutput } from "@pulumi/gcp/serviceaccount/getAccount.js";
import { IAMMember } from "@pulumi/gcp/serviceaccount/iammember.js";
import * as pulumi from "@pulumi/pulumi";
import type { PrivateKey } from "@pulumi/tls";
import { contentHash } from "../../core/controller/contentHash.ts";
import { osLoginUser } from "../../core/controller/login.ts";
import { at, jsonOf, record } from "../../core/json.ts";
import { REFUSED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { endRun } from "../engine/endRun.ts";
import { providerSetting } from "../engine/providerSettings.ts";
import { publicSshKey } from "./privateKey.ts";

/** The arguments of {@link OsLogin}. */
export interface OsLoginArgs {
  /** The service account to log in as: the setting `osLoginServiceAccount`. */
  readonly email: string;
  readonly deployKey: PrivateKey;
  /** The VMs' service account, if this program creates it. Otherwise its owner grants access to it. */
  readonly vmAccount: Account | undefined;
  readonly plan: Promise<Plan>;
}

/**
 * Registers the deploy key in a service account's OS Login profile, instead of in the VMs' metadata.
 *
 * Only root can reach the metadata server from a controller, so other users rely on a cache of user names that is
 * refreshed every 6 hours. Until then a new user's prompt says `I have no name!`, which `sudo google_oslogin_nss_cache`
 * fixes.
 */
export class OsLogin extends pulumi.ComponentResource {
  readonly email: string;
  /** The service account's POSIX user name. */
  readonly user: pulumi.Output<string>;
  /** The private deploy key. It resolves once the public key has been registered with Google. */
  readonly privateKey: pulumi.Output<string>;
  /** What must exist before a VM turns OS Login on, because the VM then drops the key in its metadata. */
  readonly prerequisites: pulumi.Resource[];
  /** Whether a run has already succeeded with this account. */
  readonly isProven: Promise<boolean>;

  constructor(name: string, args: OsLoginArgs, opts?: pulumi.ComponentResourceOptions) {
    super("etcd-on-gce:index:OsLogin", name, {}, opts);
    const { email, deployKey, vmAccount, plan } = args;
    this.email = email;
    // Wait for the plan, which reports a missing account more clearly than this lookup would.
    const accountId = plan.then(() => email);
    this.user = getAccountOutput({ accountId }, { parent: this }).uniqueId.apply(osLoginUser);
    this.isProven = plan.then(
      ({ lastOutputs }) => record(lastOutputs?.settings).osLoginServiceAccount === email,
    );

    // Only an account itself can delete its keys. With the account in the names, a change of account creates new
    // resources, and the old provider is still there to delete the old key once every VM has switched.
    const accountScopedName = `${name}-${contentHash([email])}`;
    const project = plan.then(() => getClientConfig({ parent: this })).then((client) => client.project);
    const key = new SshPublicKey(
      accountScopedName,
      // Given a project, Google also creates the account's POSIX user.
      { user: email, key: publicSshKey(deployKey), project },
      { parent: this, provider: impersonating(accountScopedName, email, project, this) },
    );
    this.privateKey = key.fingerprint.apply(() => deployKey.privateKeyOpenssh);
    this.prerequisites = vmAccount ? [key, this.grantAccess(accountScopedName, vmAccount)] : [key];
    this.registerOutputs({});
  }

  /** OS Login only admits users who may act as the VM's service account. */
  private grantAccess(name: string, vmAccount: Account): IAMMember {
    return new IAMMember(
      `${name}-vm-account-user`,
      {
        serviceAccountId: vmAccount.name,
        role: "roles/iam.serviceAccountUser",
        member: `serviceAccount:${this.email}`,
      },
      { parent: this },
    );
  }
}

/** Refuses the run if the account is missing, disabled, cannot be read, or cannot be impersonated with these credentials. */
export async function requireOsLoginAccount(email: string, parent: pulumi.Resource): Promise<void> {
  const refuse = (reason: string) =>
    endRun(`${REFUSED_TITLE}\nosLoginServiceAccount: got ${JSON.stringify(email)}; ${reason}`);
  if (hasExternalCredentialsOfAnotherAccount(email))
    await refuse(
      "the provider cannot impersonate this account while gcp:externalCredentials is set. Remove that setting, and point " +
        "GOOGLE_APPLICATION_CREDENTIALS at a credential configuration file for Workload Identity Federation instead",
    );
  const problem = await getAccount({ accountId: email }, { parent }).then(
    ({ disabled }) => (disabled ? "it is disabled" : undefined),
    (error: Error) => `it could not be read (${error.message.replace(/\s+/g, " ").trim()})`,
  );
  if (problem) await refuse(`${problem}. Set it up as in docs/operate/networks-and-ssh.md#os-login`);
}

/**
 * With `gcp:externalCredentials`, the provider ignores `impersonateServiceAccount` and acts as the account in those
 * credentials. It would then import the deploy key as the wrong user.
 */
function hasExternalCredentialsOfAnotherAccount(email: string): boolean {
  const credentials = new pulumi.Config("gcp").get("externalCredentials");
  return credentials !== undefined && at(jsonOf(credentials), "serviceAccountEmail") !== email;
}

/**
 * A provider that acts as the account, because Google lets no one else edit its OS Login profile. It only requests a
 * token when it calls the API, so a preview needs no permission to impersonate.
 *
 * An explicit provider does not read the stack's `gcp:` settings, so those that say how to authenticate are passed on.
 * The credentials of a provider that the program has given the cluster are not used.
 */
function impersonating(
  name: string,
  email: string,
  project: Promise<string>,
  parent: pulumi.Resource,
): Provider {
  const config = new pulumi.Config("gcp");
  // If the stack itself impersonates an account, that is the one with permission to impersonate this one.
  const caller = config.get("impersonateServiceAccount") ?? process.env.GOOGLE_IMPERSONATE_SERVICE_ACCOUNT;
  const chain = caller
    ? [...(config.getObject<string[]>("impersonateServiceAccountDelegates") ?? []), caller]
    : [];
  const delegates = chain.filter((account) => account !== email);
  return new Provider(
    name,
    {
      project,
      impersonateServiceAccount: email,
      impersonateServiceAccountDelegates: delegates.length > 0 ? delegates : undefined,
      accessToken: config.getSecret("accessToken"),
      credentials: config.getSecret("credentials"),
      externalCredentials: config.getSecretObject("externalCredentials"),
      universeDomain: config.get("universeDomain"),
      osLoginCustomEndpoint: providerSetting(parent, "osLoginCustomEndpoint"),
      // The types of early 9.x providers do not allow an explicit undefined, though the provider ignores it.
    } as ProviderArgs,
    { parent },
  );
}
