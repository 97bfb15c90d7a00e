import type * as pulumi from "@pulumi/pulumi";
import type { ClusterOutputs, OtherOutputs } from "../../core/contract/outputs";

type AsInputs<T> = { readonly [K in keyof T]: pulumi.Input<T[K]> };

/** What `EtcdCluster.outputs()` returns. */
export type AllOutputs = AsInputs<ClusterOutputs> & AsInputs<OtherOutputs>;

/** These outputs were added after a release, whose users may have built an {@link EtcdClusterOutputs} themselves. */
type AddedLater = "appliedVms" | "clusterUrn" | "generation";

/** The outputs that a program must export, under these names. */
export type EtcdClusterOutputs = Omit<AllOutputs, AddedLater> & Partial<Pick<AllOutputs, AddedLater>>;
