/** A preview to record against a three-member cluster. */
export interface PreviewCase {
  /** The case's name. If a rule refuses the preview, this is the rule's name. */
  readonly name: string;
  /** Settings that override the lab's. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Edits to the program's source: the file, the old text and the new text. */
  readonly program?: readonly ProgramEdit[];
  /** Logical names of the resources to pass to `--replace`. */
  readonly replace?: readonly string[];
}

export type ProgramEdit = readonly [file: string, from: string, to: string];

/** An edit that opens a firewall rule to the whole internet. */
export const OPEN_TO_WORLD: ProgramEdit = [
  "components/resources/network.ts",
  "[...sshSourceRanges, subnetCidr]",
  '["0.0.0.0/0", subnetCidr]',
];

/** Cases that the program itself accepts or refuses. */
const OF_PROGRAM: readonly PreviewCase[] = [
  { name: "nothing" },
  { name: "accepted", settings: { "sshSourceRanges[0]": "192.0.2.0/24" } },
  { name: "refused", settings: { networkName: "etcd" } },
  { name: "wrong-setting", settings: { controllerCount: "4" } },
];

/** Cases for the guard's rules, which only a source edit or a flag can trigger. */
const OF_RULES: readonly PreviewCase[] = [
  {
    name: "data-disk-deleted",
    program: [["components/resources/controllerVm.ts", "this.name}-data`", "this.name}-etcd`"]],
  },
  {
    name: "data-disk-replaced",
    program: [["core/plan/controllerPlan.ts", "!disk || losesData", "true"]],
    replace: ["controller-0-data"],
  },
  {
    name: "ca-swapped",
    program: [["components/etcdCluster.ts", "void pki.requireCaKept(plan);", ""]],
    replace: ["etcd-pki-ca-1-key"],
  },
  {
    name: "founders-changed",
    program: [["components/clusterRun.ts", "-founders`", "-first-members`"]],
  },
  { name: "open-to-world", program: [OPEN_TO_WORLD] },
  {
    name: "unknown-command",
    program: [
      [
        "components/etcdCluster.ts",
        "    run.rollOut(",
        '    new PhaseCommand("debug", { connection: this.vms[0]?.connection, create: "sudo journalctl -u etcd", logging: "stderr" }, { parent: this });\n    run.rollOut(',
      ],
      [
        "components/etcdCluster.ts",
        "import ",
        'import { PhaseCommand } from "./resources/phaseCommand.ts";\nimport ',
      ],
    ],
  },
  { name: "network-replaced", replace: ["etcd-network"] },
  { name: "address-replaced", replace: ["controller-1-address"] },
  {
    name: "cluster-destroyed",
    program: [["index.ts", 'new EtcdCluster("etcd", stackSettings()).outputs()', "({})"]],
  },
];

export const CASES = [...OF_PROGRAM, ...OF_RULES];
