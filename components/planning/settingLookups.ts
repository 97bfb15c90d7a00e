import { getImage } from "@pulumi/gcp/compute/getImage.js";
import { getMachineTypes } from "@pulumi/gcp/compute/getMachineTypes.js";
import { getSubnetwork } from "@pulumi/gcp/compute/getSubnetwork.js";
import { getClientConfig } from "@pulumi/gcp/organizations/getClientConfig.js";
import { getAccount } from "@pulumi/gcp/serviceaccount/getAccount.js";
import * as pulumi from "@pulumi/pulumi";
import { googleJsonIn } from "../../client/http/googleJson.ts";
import { httpRequest, RequestError } from "../../client/http/request.ts";
import { containsRange } from "../../core/cidr.ts";
import type { Observed } from "../../core/plan/observed.ts";
import { projectOfAccount } from "../../core/serviceAccounts.ts";
import type { Settings } from "../../core/settings/index.ts";
import { seriesName } from "../../core/settings/machineSeries.ts";
import { NOT_KNOWN } from "../../core/settings/outputRules.ts";
import { currentMocks } from "../engine/mockRun.ts";
import { providerSetting } from "../engine/providerSettings.ts";

type CheckedSettings = Pick<
  Settings,
  "image" | "bootDiskSizeGb" | "machineType" | "zones" | "serviceAccountEmail" | "subnetwork" | "subnetCidr"
>;

/** Asks Google Cloud about a setting's value, and returns what is wrong with it, or an empty string. */
type Check = readonly [setting: keyof CheckedSettings, ask: () => Promise<string>];

/** What may not exist yet when the checks run. */
interface Circumstances {
  /** No `up` has succeeded. The program may still have to create the service account, or enable the APIs. */
  readonly isFirstRun: boolean;
  /** False in a preview in which `dependsOn` has resources to create. A setting may name one of them. */
  readonly dependenciesExist: boolean;
}

/** Matches the errors with which Google says that an API is not enabled in the project. */
export const API_DISABLED = /has not been used in project|SERVICE_DISABLED|accessNotConfigured/;

/**
 * Returns a line for each setting that names something Google Cloud does not have. Without this check, Google would
 * reject the value only after the old VM had been stopped or deleted.
 */
export async function lookUpSettings(
  wanted: CheckedSettings,
  { isFirstRun, dependenciesExist }: Circumstances,
  parent: pulumi.Resource,
): Promise<Pick<Observed, "lookupProblems" | "missingImage" | "missingAccount">> {
  const { machineType, zones, serviceAccountEmail: email, subnetwork } = wanted;
  const checks: Check[] = [["image", () => imageProblem(wanted, parent)]];
  for (const zone of zones) checks.push(["machineType", () => typeProblem(machineType, zone, parent)]);
  if (email && !isFirstRun) checks.push(["serviceAccountEmail", () => accountProblem(email, parent)]);
  if (subnetwork) checks.push(["subnetwork", () => subnetProblem(wanted, parent)]);
  const canRun = ([setting]: Check) =>
    wanted[setting] !== NOT_KNOWN && (dependenciesExist || setting === "machineType");
  const results = await Promise.all(checks.filter(canRun).map((check) => run(check, isFirstRun)));
  warnAboutUnchecked(results);
  const failed = results.filter(({ problem }) => problem);
  const [image, account] = ["image", "serviceAccountEmail"].map((name) =>
    failed.find(({ setting, problem = "" }) => setting === name && /\bError 404\b| not found$/.test(problem)),
  );
  const lineOf = ({ setting, problem }: Result) =>
    `${setting}: got ${JSON.stringify(wanted[setting])}; ${problem}`;
  return {
    lookupProblems: failed.filter((result) => result !== image).map(lineOf),
    missingImage: image && lineOf(image),
    missingAccount: account && lineOf(account),
  };
}

interface Result {
  readonly setting: keyof CheckedSettings;
  readonly problem?: string;
  /** Set if the call failed in a way that says nothing about the value. It holds the cause, if that is known. */
  readonly inconclusive?: string;
}

async function run([setting, ask]: Check, isFirstRun: boolean): Promise<Result> {
  try {
    return { setting, problem: await ask() };
  } catch (error) {
    if (error instanceof RequestError) return { setting, inconclusive: error.message };
    const { message } = error as Error;
    const [answer = ""] = /(?:error retrieving|googleapi:)[^\n]*|\S+ not found$/im.exec(message) ?? [];
    const isInconclusive =
      answer === "" || /\bError 5\d\d\b/.test(answer) || (isFirstRun && API_DISABLED.test(message));
    return isInconclusive ? { setting, inconclusive: answer } : { setting, problem: answer };
  }
}

function warnAboutUnchecked(results: readonly Result[]): void {
  const unchecked = results.filter(({ inconclusive }) => inconclusive !== undefined);
  if (unchecked.length === 0) return;
  const settings = [...new Set(unchecked.map(({ setting }) => setting))].join(", ");
  const reason = unchecked.find(({ inconclusive }) => inconclusive)?.inconclusive ?? "there was no answer";
  void pulumi.log.warn(`could not check ${settings} against Google Cloud: ${reason}`);
}

async function imageProblem(
  { image, bootDiskSizeGb }: CheckedSettings,
  parent: pulumi.Resource,
): Promise<string> {
  const [, project = "", family, name = ""] =
    /projects\/([^/]+)\/global\/images\/(family\/)?([^/]+)$/.exec(image) ?? [];
  const { diskSizeGb } = await getImage({ project, [family ? "family" : "name"]: name }, { parent });
  return diskSizeGb > bootDiskSizeGb
    ? `the image needs ${diskSizeGb} GB, but bootDiskSizeGb is ${bootDiskSizeGb}: raise bootDiskSizeGb`
    : "";
}

async function accountProblem(email: string, parent: pulumi.Resource): Promise<string> {
  // Given only the address, IAM answers 403 instead of 404 for an account that has been deleted.
  const project = projectOfAccount(email);
  const accountId = project ? `projects/${project}/serviceAccounts/${email}` : email;
  const { disabled } = await getAccount({ accountId }, { parent });
  if (disabled) return "it is disabled";
  // Skip the permission check in a preview, whose own account does not need to act as the VMs' account.
  if (pulumi.runtime.isDryRun() || !(await isDenied(email, parent))) return "";
  // The address of a default account, such as Compute Engine's, does not have its project's ID.
  const accountProject = project ?? (await getClientConfig({ parent })).project;
  return `you do not have permission to use it; its owner can grant access with \`gcloud iam service-accounts add-iam-policy-binding ${email} --role=roles/iam.serviceAccountUser --member=YOU --project=${accountProject}\``;
}

/** Whether IAM says that the provider may not run VMs as the account. The provider has no function for this. */
async function isDenied(email: string, parent: pulumi.Resource): Promise<boolean> {
  const { accessToken } = await getClientConfig({ parent });
  if (!accessToken) return false;
  const iam = (await providerSetting(parent, "iamBetaCustomEndpoint")) ?? "https://iam.googleapis.com/v1/";
  const response = await httpRequest(
    new URL(`${iam}projects/-/serviceAccounts/${encodeURIComponent(email)}:testIamPermissions`),
    {
      accessToken,
      json: { permissions: ["iam.serviceAccounts.actAs"] },
      limitMs: 10_000,
      ignoresProxy: currentMocks() !== undefined,
    },
  );
  const { permissions = [] } = googleJsonIn(response) as { permissions?: string[] };
  return permissions.length === 0;
}

async function subnetProblem(
  { subnetwork, subnetCidr }: CheckedSettings,
  parent: pulumi.Resource,
): Promise<string> {
  // The provider's `selfLink` argument accepts only a full URL, and the setting holds the short form.
  const [, project = "", , region = "", , name = ""] = subnetwork.split("/");
  const { ipCidrRange } = await getSubnetwork({ project, region, name }, { parent });
  return containsRange(ipCidrRange, subnetCidr)
    ? ""
    : `its range is ${ipCidrRange}, but subnetCidr is ${subnetCidr}: set subnetCidr to a range inside it`;
}

async function typeProblem(machineType: string, zone: string, parent: pulumi.Resource): Promise<string> {
  // Custom machine types are not listed, so only check that the zone has their series.
  const filter = /(^|-)custom-/.test(machineType)
    ? `name eq ${seriesName(machineType)}-.*`
    : `name = "${machineType}"`;
  const { machineTypes } = await getMachineTypes({ zone, filter }, { parent });
  return machineTypes.length > 0 ? "" : `${zone} has no such type`;
}
