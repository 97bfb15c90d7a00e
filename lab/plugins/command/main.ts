import { REQUESTED_VERSION, servePlugin } from "../framework/index.ts";
import { remoteCommand } from "./remoteCommand.ts";

void servePlugin({
  name: "command",
  version: REQUESTED_VERSION ?? "1.2.1",
  acceptsSecrets: true,
  resources: [remoteCommand],
});
