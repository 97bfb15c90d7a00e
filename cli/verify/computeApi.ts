import { googleJsonIn } from "../../client/http/googleJson.ts";
import { httpRequest } from "../../client/http/request.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { type GcloudError, gcloudWith } from "../gcloud.ts";

/** Reads a Compute Engine resource by its path, `projects/…`. Resolves to undefined if it does not exist. */
export type ReadResource = (path: string) => Promise<unknown>;

const TIMEOUT_MS = 20_000;
/** The status 403 does not show this. Compute Engine also uses it for a rate limit and for a disabled API. */
const MISSING_PERMISSION = /Required '[\w.]+' permission/;

/** Reads from the endpoint that the stack's provider uses, with the operator's gcloud login. */
export function computeApi(state: readonly StateResource[]): ReadResource {
  const provider = state.find(({ type }) => type === "pulumi:providers:gcp")?.inputs ?? {};
  const endpoint = String(provider.computeCustomEndpoint ?? "https://compute.googleapis.com/compute/v1/");
  let token: Promise<string> | undefined;
  return async (path) => {
    token ??= accessToken();
    const response = await httpRequest(new URL(`${endpoint}${path}`), {
      accessToken: await token,
      limitMs: TIMEOUT_MS,
    });
    if (response.status === 404) return undefined;
    try {
      return googleJsonIn(response);
    } catch (error) {
      const { message } = error as Error;
      const advice = MISSING_PERMISSION.test(message)
        ? "; check that your login has roles/compute.viewer"
        : "";
      throw new Error(`${message}${advice}`);
    }
  };
}

async function accessToken(): Promise<string> {
  const token = await gcloudWith({ limitMs: TIMEOUT_MS }, "auth", "print-access-token").catch(
    (error: GcloudError) => {
      const install = error.isMissing ? "install gcloud, and " : "";
      throw new Error(`no access token; ${install}run \`gcloud auth login --update-adc\``);
    },
  );
  return token.trim();
}
