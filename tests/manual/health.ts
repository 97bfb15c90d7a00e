import { renderStatus } from "../../cli/status/render.ts";
import { statusReport } from "../../cli/status/report.ts";
import { evidenceOf, NOW, type Situation } from "../unit/cli/health/evidence.ts";
import { BACKUPS, BUCKET, MEMBER } from "./cluster.ts";

const WITH_BACKUPS = { bucket: BACKUPS, bucketName: BUCKET };
const LEADER = { ...MEMBER, role: "leader" } as const;

const status = (situation: Situation) =>
  renderStatus(statusReport(evidenceOf({ ...WITH_BACKUPS, ...situation })), NOW, { stack: "prod" });

/** The first and last lines for the tutorial's cluster, which has no backup bucket. */
export function newDevStatus(): string {
  const evidence = evidenceOf({ target: { stack: "dev" }, members: [LEADER, MEMBER, MEMBER] });
  const lines = renderStatus(statusReport(evidence), NOW).trimEnd().split("\n");
  return [lines[0], "…", lines.at(-1)].join("\n");
}

export function statusWithStoppedVm(): string {
  return status({ members: [LEADER, "lost", MEMBER], machines: { 1: { vmStatus: "TERMINATED" } } });
}
