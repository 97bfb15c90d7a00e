import type { Command } from "./command.ts";
import { callApi } from "./shared/api.ts";
import { UsageError } from "./shared/labError.ts";

/** Changes something behind Pulumi's back, as `gcloud` or the console would. */
export const api: Command = {
  name: "api",
  usage: "METHOD PATH [JSON]",
  summary: "call the compute API, such as POST zones/us-west1-a/instances/controller-0/stop",
  async run([method, path, body, ...more]) {
    if (!method || !path || more.length > 0)
      throw new UsageError("give an HTTP method and a path relative to the project");
    console.log(await callApi(method, path, body));
    return 0;
  },
};
