import { renderStatus } from "../../cli/status/render";
import { statusReport } from "../../cli/status/report";
import { checkCloud } from "../../cli/verify/cloud";
import { renderText } from "../../cli/verify/render";
import { SETTINGS } from "../../core/settings";
import { evidenceOf, HOUR_MS, NOW, type Situation } from "../unit/cli/health/evidence";
import { stackExport } from "../unit/cli/verify/cluster";
import { readerOf, resource, STATE } from "../unit/cli/verify/computeResources";
import { verified } from "../unit/cli/verify/verified";
import { BACKUPS, BUCKET, MEMBER, VERSION } from "./cluster";

const WITH_BACKUPS = { bucket: BACKUPS, bucketName: BUCKET };
const LEADER = { ...MEMBER, role: "leader" } as const;

const status = (situation: Situation) =>
  renderStatus(statusReport(evidenceOf({ ...WITH_BACKUPS, ...situation })), NOW);

export function healthyStatus(): string {
  return status({ members: [LEADER, MEMBER, MEMBER] });
}

/** The tutorial's cluster right after its first `pulumi up`: it has no data and no backup bucket. */
export function newDevStatus(): string {
  const member = {
    version: VERSION,
    revision: 1,
    sizeBytes: 20 * 1024,
    inUseBytes: 16 * 1024,
    certificateExpiry: (NOW.getTime() + SETTINGS.certValidityHours.default * HOUR_MS) / 1000,
  };
  const members = [{ ...member, role: "leader" } as const, member, member];
  return renderStatus(statusReport(evidenceOf({ target: { stack: "dev" }, members })), NOW);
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
