import { renderStatus } from "../../cli/status/render";
import { statusReport } from "../../cli/status/report";
import { checkCloud } from "../../cli/verify/cloud";
import { renderText } from "../../cli/verify/render";
import { evidenceOf, NOW, type Situation } from "../unit/cli/health/evidence";
import { stackExport } from "../unit/cli/verify/cluster";
import { readerOf, resource, STATE } from "../unit/cli/verify/computeResources";
import { verified } from "../unit/cli/verify/verified";
import { BACKUPS, BUCKET, MEMBER, VERSION } from "./cluster";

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

/** Someone has turned off a VM's deletion protection in the console. The middle of the table is left out. */
export async function verifyWithDrift(): Promise<string> {
  const state = [...STATE, resource("gcp:serviceaccount:Account", "etcd-service-account", {})];
  const cloud = await checkCloud(state, readerOf({ vm: { deletionProtection: false } }), { stack: "prod" });
  const report = verified({ ...WITH_BACKUPS, cloud, state: stackExport(3, "", VERSION) });
  const rows = [...report.rows.slice(0, 5), { check: "…", cells: [] }, ...report.rows.slice(-3)];
  return renderText({ ...report, rows });
}
