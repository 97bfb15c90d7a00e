/** The public API of the `etcd-on-gce` package. */

export type { ClusterOutputs, MemberOutput, PublicOutputs, SshAccess } from "../core/contract/outputs.ts";
// Helpers for programs that install their own software on the controllers, as examples/control-plane does.
export { renderCertificateFiles } from "../core/controller/certificateFiles.ts";
export { contentHash } from "../core/controller/contentHash.ts";
export { renderNodeBundle } from "../core/controller/nodeBundle.ts";
export { shellCommand } from "../core/controller/shell.ts";
export { EtcdCluster, type EtcdClusterArgs, type EtcdClusterOutputs } from "./etcdCluster.ts";
export { type EtcdStack, type EtcdStackOptions, readEtcdStack } from "./etcdStack.ts";
export { type StackSettingsOptions, stackSettings } from "./stackSettings.ts";
export {
  type MockedResource,
  type MockedStack,
  type MockOptions,
  runWithMocks,
} from "./testing/runWithMocks.ts";
