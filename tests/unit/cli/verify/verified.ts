import { inOrder } from "../../../../cli/health/order.ts";
import type { CloudResult } from "../../../../cli/verify/cloud.ts";
import { declaredCluster } from "../../../../cli/verify/declared.ts";
import { renderText } from "../../../../cli/verify/render.ts";
import { asReported, compare } from "../../../../cli/verify/report.ts";
import type { CheckReport } from "../../../../client/requests.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { evidenceOf, type Situation } from "../health/evidence.ts";
import { EXPIRY, report, stackExport } from "./cluster.ts";

interface Verified extends Situation {
  /** Each controller's report, or the reason why it sent none. */
  readonly reports?: readonly (CheckReport | string)[];
  readonly state?: object;
  readonly cloud?: CloudResult;
  readonly expiryDays?: number;
  readonly isProtected?: boolean;
}

const declaredIn = (state: object) => declaredCluster(readStackExport(JSON.stringify(state)));
const DEFAULT_CLUSTER = declaredIn(stackExport());

/** What `verify` reports in a situation, and the text that it prints. */
export function verified(situation: Verified = {}) {
  const { reports = [report(), report(), report()], state, expiryDays, isProtected = false } = situation;
  const live = {
    evidence: evidenceOf({ recordedExpiry: EXPIRY, ...situation }),
    answers: reports.map((each) => (typeof each === "string" ? { error: each } : { report: each })),
    cloud: situation.cloud ?? { differences: [], unchecked: {} },
  };
  const result = compare({ ...(state ? declaredIn(state) : DEFAULT_CLUSTER), isProtected }, live, expiryDays);
  return { ...result, text: renderText(result) };
}

/** The result of a comparison, with its findings as the JSON has them. */
export function reported({ differences, unchecked }: CloudResult) {
  return { differences: inOrder(differences).flatMap(asReported), unchecked };
}
