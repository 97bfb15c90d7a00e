import { type Member, parseMemberList } from "../../core/contract/memberList.ts";
import { parseCertificateFiles } from "../../core/controller/certificateFiles.ts";
import { parseNodeBundle, type SentFiles } from "../../core/controller/nodeBundle.ts";
import {
  commandName,
  MEMBER_PHASES,
  type MemberPhase,
  memberListIn,
  type PhaseValues,
  parsePhase,
} from "../../core/controller/phases.ts";
import { at } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { type ControllerState, clusterIn, IF_A_RESOURCE_EXISTS, NO_CONTROLLERS } from "../clusterState.ts";

/** One member, as declared by the last `pulumi up` that reached it. */
export interface DeclaredMember {
  /** `controller-0`… */
  readonly controller: string;
  readonly ip: string;
  /** The VM's numeric ID. */
  readonly instanceId: string;
  readonly version: string;
  /** The checksum of the release's tarball. */
  readonly sha256: string;
  /** etcd's `--initial-cluster`. */
  readonly initialCluster: string;
  /** The program, the unit and etcd.env, as they were sent. */
  readonly files: SentFiles;
  readonly certificates: { readonly ca: string; readonly cert: string };
  /** The resource to replace in order to run every phase again on this member. */
  readonly install: string;
}

/** The cluster as declared. */
export interface DeclaredCluster {
  /** The members that have completed every phase at least once. */
  readonly members: readonly DeclaredMember[];
  /** The member list that the last phase printed. */
  readonly memberList: readonly Member[];
  /** The name of the resource that runs the last phase. */
  readonly membership: string;
  /** Whether it has `deletionProtection`, and so has data that matters. */
  readonly isProtected: boolean;
  readonly hasAlerts: boolean;
}

/**
 * Reads the declared cluster from a stack's state.
 *
 * @throws Error if no `up` has finished creating the cluster.
 */
export function declaredCluster(state: readonly StateResource[]): DeclaredCluster {
  const { controllers, membership, outputs, reportsAs } = clusterIn(state);
  if (controllers.length === 0) throw new Error(NO_CONTROLLERS);
  const list = membership?.outputs.stdout;
  if (!membership || typeof list !== "string")
    throw new Error(
      `the stack has no member list yet; run \`pulumi up\` until it succeeds. ${IF_A_RESOURCE_EXISTS}`,
    );
  const isComplete = ({ phases }: ControllerState) => MEMBER_PHASES.every((phase) => phases[phase]);
  return {
    members: controllers.filter(isComplete).map(declaredMember),
    memberList: parseMemberList(memberListIn(list)),
    membership: membership.name,
    isProtected: at(outputs, "settings", "deletionProtection") === true,
    hasAlerts: reportsAs !== undefined,
  };
}

function declaredMember({ index, phases }: ControllerState): DeclaredMember {
  const command = (phase: MemberPhase) => phases[phase] as StateResource;
  const install = command("install");
  const converge = parsePhase("converge", text(command("converge"), "create"));
  const bundle = parseNodeBundle(text(install, "stdin"));
  const installed = parsePhase("install", bundle.command);
  const option = (name: keyof PhaseValues<"converge">) =>
    required(converge?.[name], commandName(index, "converge"), name);
  return {
    controller: option("name"),
    ip: required(installed?.ip, install.name, "ip"),
    instanceId: option("instance"),
    version: option("version"),
    sha256: required(installed?.sha256, install.name, "sha256"),
    initialCluster: option("members"),
    files: bundle.files,
    certificates: certificates(command("bootstrap")),
    install: install.name,
  };
}

function certificates(bootstrap: StateResource): DeclaredMember["certificates"] {
  const files = parseCertificateFiles(text(bootstrap, "stdin"));
  const file = (name: string) => required(files[name], bootstrap.name, name);
  return { ca: file("ca.pem"), cert: file("kubernetes.pem") };
}

function text(command: StateResource, property: string): string {
  return required(command.inputs[property], command.name, property);
}

function required(value: unknown, resource: string, what: string): string {
  if (typeof value === "string" && value !== "") return value;
  throw new Error(`the stack's state has no ${what} for ${resource}; run \`pulumi up\` until it succeeds`);
}
