/** A preview to be recorded, of three members. */
export interface PreviewCase {
  /** Of a rule, when one refuses it. */
  readonly name: string;
  /** Settings of the program; what is not named is the lab's. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Changes of the program's text: file, the old text, the new text. */
  readonly program?: readonly ProgramEdit[];
  /** Logical names of resources that are replaced by the flag. */
  readonly replace?: readonly string[];
}

export type ProgramEdit = readonly [file: string, from: string, to: string];

/** A firewall rule that lets the world in. */
export const OPEN_TO_WORLD: ProgramEdit = [
  "components/network.ts",
  "[...sshSourceRanges, subnetCidr]",
  '["0.0.0.0/0", subnetCidr]',
];

/** What the program itself says of a run. */
const OF_PROGRAM: readonly PreviewCase[] = [
  { name: "nothing" },
  { name: "accepted", settings: { "sshSourceRanges[0]": "192.0.2.0/24" } },
  { name: "refused", settings: { networkName: "etcd" } },
  { name: "wrong-setting", settings: { controllerCount: "4" } },
];

/** What only an edit of the program, or a flag, does. */
const OF_RULES: readonly PreviewCase[] = [
  {
    name: "data-disk-deleted",
    program: [["components/controllerVm.ts", "this.name}-data`", "this.name}-etcd`"]],
  },
  { name: "data-disk-replaced", replace: ["controller-0-data"] },
  { name: "ca-swapped", replace: ["etcd-pki-ca-1-key"] },
  {
    name: "founders-changed",
    program: [["components/etcdCluster.ts", "-founders`", "-first-members`"]],
  },
  { name: "open-to-world", program: [OPEN_TO_WORLD] },
  {
    name: "unknown-command",
    program: [
      [
        "components/etcdCluster.ts",
        "    requireExport(name, settings.namePrefix);",
        '    new (require("./phaseCommand").PhaseCommand)("debug", { connection: this.vms[0]?.connection, create: "sudo journalctl -u etcd", logging: "stderr" }, { parent: this });\n    requireExport(name, settings.namePrefix);',
      ],
    ],
  },
  { name: "network-replaced", replace: ["etcd-network"] },
  { name: "address-replaced", replace: ["controller-1-address"] },
  {
    name: "cluster-destroyed",
    program: [["index.ts", 'new EtcdCluster("etcd", settings).outputs()', "{}"]],
  },
];

export const CASES = [...OF_PROGRAM, ...OF_RULES];
