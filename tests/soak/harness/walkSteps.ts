import * as fc from "fast-check";

/** Two values of each setting that the walk changes. It switches to the one that is not set. */
export const SETTINGS = {
  machineType: ["e2-standard-2", "e2-standard-4"],
  image: [
    "projects/debian-cloud/global/images/family/debian-12",
    "projects/ubuntu-os-cloud/global/images/family/ubuntu-2204-lts",
  ],
  quotaBackendBytes: ["2147483648", "4294967296"],
  dataDiskType: ["pd-ssd", "pd-balanced"],
  controllerCount: ["3", "5"],
} as const;

export type Setting = keyof typeof SETTINGS;

const FAILURES = [
  "etcd stopped",
  "frozen",
  "partitioned",
  "power cut",
  "VM stopped",
  "VM deleted",
  "wiped",
] as const;

/** Something that happens to one member before a step's `up`, and lasts until that `up` has ended. */
export interface Failure {
  readonly kind: (typeof FAILURES)[number];
  readonly member: number;
}

/** The change that a step's `up` has to apply. A member of `*` means all of them. */
export type Change =
  | { readonly kind: "setting"; readonly name: Setting; readonly target: number | undefined }
  | { readonly kind: "grow data disks" }
  | {
      readonly kind: "replace VM" | "replace data disk" | "grow boot disk by hand";
      readonly member: number | "*";
    }
  | { readonly kind: "machine type by hand"; readonly member: number }
  | { readonly kind: "older state"; readonly age: number };

/** One change and one `up`, with whatever goes wrong around it. */
export interface Step {
  readonly change: Change;
  readonly failure: Failure | undefined;
  readonly refreshes: boolean;
  readonly killAfterSeconds: number | undefined;
  /** If false, the next step begins with whatever this one has left half done. */
  readonly isRepaired: boolean;
}

/** Returns a value in about one of `times` cases. */
function sometimes<T>(times: number, value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> {
  return fc.oneof({ weight: times - 1, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: value });
}

/** One of the members that exist in every cluster of the walk. */
const member = fc.nat(2);

const setting: fc.Arbitrary<Change> = fc.record({
  kind: fc.constant("setting"),
  name: fc.constantFrom(...(Object.keys(SETTINGS) as Setting[])),
  target: sometimes(5, member),
});

const oneOrAll: fc.Arbitrary<Change> = fc.record({
  kind: fc.constantFrom("replace VM", "replace data disk", "grow boot disk by hand"),
  member: fc.oneof(member, fc.constant("*")),
});

const change: fc.Arbitrary<Change> = fc.oneof(
  { weight: 6, arbitrary: setting },
  { weight: 5, arbitrary: oneOrAll },
  { weight: 1, arbitrary: fc.constant({ kind: "grow data disks" }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("machine type by hand"), member }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constant("older state"), age: fc.integer({ min: 1, max: 4 }) }),
  },
);

const step: fc.Arbitrary<Step> = fc.record({
  change,
  failure: sometimes(3, fc.record({ kind: fc.constantFrom(...FAILURES), member })),
  refreshes: fc.boolean(),
  killAfterSeconds: sometimes(4, fc.integer({ min: 4, max: 30 })),
  isRepaired: fc.boolean(),
});

/** The steps of a seed. A longer walk begins with the steps of a shorter one. Nothing is shrunk: steps are slow. */
export function stepsOf(seed: number, count: number): Promise<Step[]> {
  return fc.sample(fc.noBias(step), { seed, numRuns: count });
}
