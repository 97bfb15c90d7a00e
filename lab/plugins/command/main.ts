import { REQUESTED_VERSION, servePlugin } from "../framework";
import { remoteCommand } from "./remoteCommand";

void servePlugin({
  name: "command",
  version: REQUESTED_VERSION ?? "1.2.1",
  acceptsSecrets: true,
  resources: [remoteCommand],
});
