import { getClientConfig } from "@pulumi/gcp/organizations/getClientConfig.js";
import * as pulumi from "@pulumi/pulumi";
import { googleJsonIn } from "../../client/http/googleJson.ts";
import { httpRequest } from "../../client/http/request.ts";
import type { ObservedVm } from "../../core/plan/observed.ts";
import { currentMocks } from "../engine/mockRun.ts";
import { perRun } from "../engine/perRun.ts";
import { providerSetting } from "../engine/providerSettings.ts";
import { lookUpVm } from "../planning/observe.ts";
import type { VmOutcome } from "./controllerSteps.ts";

/** A VM that is being watched. */
export interface VmWatch {
  /** Its start time could not be read, so it will count as restarted whatever Pulumi does. */
  readonly assumesRestart: boolean;
  /** Tells whether it has been stopped or replaced since the watch began. */
  outcome(): Promise<VmOutcome>;
}

/**
 * Starts watching a VM that exists.
 *
 * Google's `lastStartTimestamp` catches every restart, including one that leaves all properties as they were, which
 * happens when Pulumi's state is out of date. The provider does not expose it, so this calls the API directly. If that
 * fails, it warns, and assumes that the VM has restarted, so that the rollout waits for the member.
 */
export async function watchVm(
  name: string,
  before: ObservedVm,
  zone: string,
  parent: pulumi.Resource,
): Promise<VmWatch> {
  const lastStart = () => lastStartOf(name, before, parent).catch(warnOfNoStartTime);
  // Starting a stopped VM is not a restart, so for such a VM only a new ID counts.
  const startBefore = before.isStopped ? null : await lastStart();
  const outcome = async (): Promise<VmOutcome> => {
    const [after, startAfter] = await Promise.all([
      lookUpVm(name, zone, parent),
      startBefore === null ? null : lastStart(),
    ]);
    if (!after || after.isStopped) return "not-running";
    if (after.instanceId !== before.instanceId) return "restarted";
    if (before.isStopped) return "untouched";
    return startAfter !== null && startAfter === startBefore ? "untouched" : "restarted";
  };
  return { assumesRestart: !before.isStopped && startBefore === null, outcome };
}

/** Returns null if Google's answer has no start time. */
async function lastStartOf(
  name: string,
  { project, zone }: ObservedVm,
  parent: pulumi.Resource,
): Promise<string | null> {
  const { accessToken } = await getClientConfig({ parent });
  // Only mocks have no token, and their VMs never restart. The provider fails if it cannot get one.
  if (!accessToken) return "";
  const api =
    (await providerSetting(parent, "computeCustomEndpoint")) ?? "https://compute.googleapis.com/compute/v1/";
  const response = await httpRequest(new URL(`${api}projects/${project}/zones/${zone}/instances/${name}`), {
    accessToken,
    limitMs: 5_000,
    ignoresProxy: currentMocks() !== undefined,
  });
  // The lookup that follows reports a VM that is gone.
  if (response.status === 404) return null;
  return (googleJsonIn(response) as { lastStartTimestamp?: string }).lastStartTimestamp ?? null;
}

const warning = perRun(() => ({ isGiven: false }));

/** The calls for all VMs usually fail for the same reason, so a run warns once. */
function warnOfNoStartTime({ message }: Error): null {
  if (warning().isGiven) return null;
  warning().isGiven = true;
  void pulumi.log.warn(
    `could not check when the VMs last started: ${message}. The run assumes that they have restarted, so it needs every member to be healthy: docs/operate/troubleshooting.md#proxies-and-company-cas`,
  );
  return null;
}
