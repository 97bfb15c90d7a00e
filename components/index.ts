/** The public API of the `etcd-on-gce` package. */

export type { ClusterOutputs, MemberOutput, PublicOutputs, SshAccess } from "../core/contract/outputs";
// Helpers for programs that install their own software on the controllers, as examples/control-plane does.
export { renderCertificateFiles } from "../core/controller/certificateFiles";
export { contentHash } from "../core/controller/contentHash";
export { renderNodeBundle } from "../core/controller/nodeBundle";
export { shellCommand } from "../core/controller/shell";
export { EtcdCluster, type EtcdClusterArgs, type EtcdClusterOutputs } from "./etcdCluster";
export { type EtcdStack, type EtcdStackOptions, readEtcdStack } from "./etcdStack";
export { type StackSettingsOptions, stackSettings } from "./stackSettings";
export {
  type MockedResource,
  type MockedStack,
  type MockOptions,
  runWithMocks,
} from "./testing/runWithMocks";
