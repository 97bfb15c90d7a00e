// Everything that `init` knows about the world, as plain data. A fact that the goal does not need is left out.

import type { ClusterLabels } from "../../../core/alerts/reports.ts";
import type { AlertPolicy, Channel } from "../../alerts/monitoringApi.ts";
import type { Watched } from "../../alerts/policies.ts";
import type { Policy } from "../../iamPolicy.ts";
import type { AccessFacts } from "../../preflight/access.ts";
import type { CapacityFacts } from "../../preflight/capacity.ts";
import type { ByName, Fact } from "../../preflight/fact.ts";
import type { OrgPolicy } from "../../preflight/policies.ts";
import type { Project } from "../../preflight/project.ts";
import type { GitHubFacts } from "./github.ts";

export interface Facts extends StateFacts {
  readonly access: AccessFacts;
  readonly shell: Shell;
  /** For a stack without resources. */
  readonly capacity?: CapacityFacts | undefined;
  /** The line of the release's `SHA256SUMS`, if `init` has to pin it. */
  readonly checksum?: Fact<string> | undefined;
  /** For a stack that has resources, and may have alerts. */
  readonly clusters?: Fact<readonly DeployedCluster[]> | undefined;
  /** The service accounts, by project. */
  readonly accounts: ByName<readonly ServiceAccount[]>;
  /** Each resource's own IAM policy, by its label. Absent if the resource does not exist. */
  readonly policies: ByName<Policy>;
  /** Those of the tested permissions that the login has, by each resource's label. */
  readonly permissions: ByName<readonly string[]>;
  /** The effective organisation policies, by project and constraint. */
  readonly orgPolicies: Readonly<Record<string, ByName<OrgPolicy>>>;
  /** If this run sets up a bucket for backups. */
  readonly backupBucket?: BackupBucketFacts | undefined;
  /** The addresses of the backups in the bucket of a stack without resources. */
  readonly storedBackups?: Fact<readonly string[]> | undefined;
  /** Absent if its API is disabled. */
  readonly monitoring?: Fact<MonitoringFacts> | undefined;
  /** The channels that this run has created, as Google returned them. Only known once it has acted. */
  readonly createdChannels?: readonly Channel[];
  readonly github?: Fact<GitHubFacts> | undefined;
  /** The workload identity pool of the workflows. */
  readonly pool?: Fact<{ readonly pool: Pool; readonly providers: readonly Provider[] }> | undefined;
}

/** Where the state is kept. Only a backend in a bucket has more than the stack. */
export interface StateFacts {
  readonly stack: Fact<{ readonly resources: number }>;
  readonly stateBucket?: Fact<Bucket> | undefined;
  /** If the bucket of a stack that has been created before is gone, the time until which Google can recover it. */
  readonly stateRecoverableUntil?: Fact<string> | undefined;
  readonly key?: Fact<Key> | undefined;
  /** If the key is to be created, the names of the key rings in its location. */
  readonly keyRings?: Fact<readonly string[]> | undefined;
}

export interface BackupBucketFacts {
  readonly project: Fact<Project>;
  readonly bucket: Fact<Bucket>;
  /** The name of an existing bucket's first object. Absent if it is empty. */
  readonly firstObject?: Fact<string>;
  /** These are read if the bucket is to be created. */
  readonly isBillingEnabled?: Fact<boolean> | undefined;
  readonly recoverableUntil?: Fact<string>;
}

/** The shell into which the user will paste the next commands. */
export interface Shell {
  readonly isInProject: boolean;
  /** Whether it has the variables of the env file as this run leaves it. */
  readonly hasStackEnvironment: boolean;
}

/** The part of Cloud Storage's `Bucket` that is used here. gcloud prints the project only with `--raw`. */
export interface BucketDescription {
  readonly name: string;
  readonly projectNumber?: string;
  readonly location?: string;
  readonly versioning?: { readonly enabled?: boolean };
  readonly lifecycle?: { readonly rule?: readonly object[] };
  readonly retentionPolicy?: object;
  readonly defaultEventBasedHold?: boolean;
  readonly iamConfiguration?: {
    readonly uniformBucketLevelAccess?: { readonly enabled?: boolean };
    readonly publicAccessPrevention?: string;
  };
}

export type Bucket =
  | { readonly owner: "this project"; readonly description: BucketDescription }
  | { readonly owner: "another project" | "unknown"; readonly description?: BucketDescription };

export interface Key {
  readonly primary?: { readonly state: string };
}

/** The part of IAM's `ServiceAccount` that is used here. */
export interface ServiceAccount {
  readonly email: string;
  readonly description?: string | undefined;
}

/** What the state says about one of the stack's clusters. */
export interface DeployedCluster {
  /** The service accounts of its VMs. */
  readonly accounts: readonly string[];
  /** Undefined unless all of its controllers report to Cloud Monitoring. */
  readonly watched: Watched | undefined;
}

export interface MonitoringFacts {
  readonly policies: readonly AlertPolicy[];
  readonly channels: readonly Channel[];
  /** The clusters from which a report has arrived lately. */
  readonly reporting: readonly ClusterLabels[];
}

export interface Pool {
  readonly name: string;
  readonly state?: string;
  readonly disabled?: boolean;
}

export interface Provider extends Pool {
  readonly attributeMapping?: object;
  readonly attributeCondition?: string;
  readonly oidc?: { readonly issuerUri?: string; readonly jwksJson?: string };
}
