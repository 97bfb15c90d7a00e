import { isDataLoss, lossesIn, REMOVES_MEMBERS } from "../../core/plan/losses.ts";
import { MAY_STAY_DOWN } from "../../core/plan/messages.ts";
import { WRITES_LOST } from "../../core/plan/restore.ts";
import { memberOf, TYPES } from "./changes.ts";
import type { GuardReport } from "./judge.ts";
import type { OutsideChange } from "./outsideCluster.ts";

/** A reason why a run that passes the guard is still not `Safe`. */
export type Caution =
  | "loss-of-disk-or-member"
  | "loss-by-setting"
  | OutsideChange["caution"]
  | "restore"
  | "member-may-stay-down"
  | "override";

type Findings = Pick<GuardReport, "program" | "resources" | "allowed" | "outsideCluster">;

/** Lists each kind of caution that applies, once. */
export function cautionsOf(findings: Findings): Caution[] {
  const { changes, warnings } = findings.program;
  const losses = lossesOf(findings);
  const cautions: (Caution | false)[] = [
    losses.some(isDataLoss) && "loss-of-disk-or-member",
    !losses.every(isDataLoss) && "loss-by-setting",
    ...new Set(findings.outsideCluster.map(({ caution }) => caution)),
    changes.some((line) => line.endsWith(WRITES_LOST)) && "restore",
    warnings.some((line) => line.includes(MAY_STAY_DOWN)) && "member-may-stay-down",
    findings.allowed.length > 0 && "override",
  ];
  return cautions.filter((caution) => caution !== false);
}

/** The plan does not know of a controller that only a failed run has added, so its removal shows only in the steps. */
export function lossesOf({ program, resources, allowed }: Findings): string[] {
  const deleted = (kind: string) =>
    resources.flatMap(({ op, type, name }) => (op === "delete" && type === kind ? name : []));
  const deletedDisks = new Set(deleted(TYPES.disk));
  const deletesController = deleted(TYPES.vm).some((vm) => memberOf(vm) && deletedDisks.has(`${vm}-data`));
  // The override for deleting the whole cluster already names a greater loss.
  const isDestroyed = allowed.some(({ rule }) => rule === "cluster-destroyed");
  const unplanned = deletesController && !isDestroyed ? [REMOVES_MEMBERS] : [];
  return [...new Set([...lossesIn(program.changes), ...unplanned])];
}
