import { isObject, jsonOf, record } from "../../core/json";
import { type Difference, NODE_CHECKS } from "./checks";

/** A node's parsed report, see remote/phases/check.py. */
export interface ObservedNode {
  readonly differences: Readonly<Record<string, readonly Difference[]>>;
  /** The IDs of the cluster and of its leader; empty if the member does not respond. */
  readonly cluster: string;
  readonly leader: string;
  /** The member list as this member reports it; empty if it does not answer. */
  readonly memberList: string;
}

/**
 * Reads a report.
 *
 * @throws Error if it is truncated or is not a report.
 */
export function readReport(report: string): ObservedNode {
  const parsed = jsonOf(report);
  if (!isObject(parsed)) throw new Error("the node's report was cut off");
  const byCheck = record(parsed.differences);
  return {
    differences: Object.fromEntries(NODE_CHECKS.map((check) => [check, differences(check, byCheck[check])])),
    cluster: text(parsed.cluster),
    leader: text(parsed.leader),
    memberList: list(parsed.members).map(text).join("\n"),
  };
}

function differences(check: string, found: unknown): Difference[] {
  if (!Array.isArray(found)) return [{ what: check, declared: "an answer", found: "none" }];
  return found.map(list).map(([what, declared, live]) => ({
    what: text(what),
    declared: text(declared) || "none",
    found: text(live) || "nothing",
  }));
}

const list = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
const text = (value: unknown): string => (typeof value === "string" ? value : "");
