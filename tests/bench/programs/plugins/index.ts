import { Provider as CommandProvider } from "@pulumi/command/provider.js";
import { Provider as GcpProvider } from "@pulumi/gcp/provider.js";
import { Provider as TlsProvider } from "@pulumi/tls/provider.js";

// Declaring a provider is enough to start its plugin. The Google provider gets the same settings as the lab's stacks.
new CommandProvider("command");
new TlsProvider("tls");
new GcpProvider("gcp", {
  project: "etcd-lab",
  accessToken: "/dev/null/lab",
  computeCustomEndpoint: "http://127.0.0.1:8700/compute/v1/",
});
