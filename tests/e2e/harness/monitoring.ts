import { setTimeout as sleep } from "node:timers/promises";
import { MEMBERS_METRIC, OK_METRIC, REPORTER_ROLE } from "../../../core/alerts/reports.ts";
import type { TimeSeries } from "../../../lab/monitoring/schemas.ts";
import type { Lab } from "./lab.ts";

/** From where {@link Lab.api} begins its paths to the root of the lab's API. */
const ROOT = "../../../..";

/** The lab's Cloud Monitoring, as a test uses it. */
export class LabMonitoring {
  private readonly lab: Lab;
  constructor(lab: Lab) {
    this.lab = lab;
  }

  /** Makes the grant that `init` would. */
  async letControllersReport(): Promise<void> {
    const members = ["serviceAccount:etcd-controller@etcd-lab.iam.gserviceaccount.com"];
    const policy = { bindings: [{ role: REPORTER_ROLE, members }] };
    await this.lab.api("POST", `${ROOT}/cloudresourcemanager/v1/projects/etcd-lab:setIamPolicy`, { policy });
  }

  /** Makes every request fail with this status, or ends that. */
  async setOutage(code?: number): Promise<void> {
    await this.lab.api("PUT", `${ROOT}/monitoring/outage`, { code });
  }

  async call(
    method: string,
    collection: string,
    body?: object,
  ): Promise<{ name: string; timeSeries?: TimeSeries[] }> {
    return (await this.lab.api(
      method,
      `${ROOT}/monitoring/v3/projects/etcd-lab/${collection}`,
      body,
    )) as never;
  }

  /** What has been posted since this time. */
  async series(sinceMs: number, metrics = [OK_METRIC, MEMBERS_METRIC]): Promise<TimeSeries[]> {
    const interval = {
      "interval.startTime": new Date(sinceMs).toISOString(),
      "interval.endTime": new Date().toISOString(),
    };
    const pages = metrics.map((type) =>
      this.call("GET", `timeSeries?${new URLSearchParams({ filter: `metric.type="${type}"`, ...interval })}`),
    );
    return (await Promise.all(pages)).flatMap((page) => page.timeSeries ?? []);
  }

  /** Waits until each of three members has posted this many reports since a time, and returns their `members` series. */
  async untilReported(sinceMs: number, count = 1): Promise<TimeSeries[]> {
    for (let waitedS = 0; waitedS < 90 * count; waitedS += 2) {
      const series = await this.series(sinceMs, [MEMBERS_METRIC]);
      if (series.filter(({ points }) => points.length >= count).length === 3) return series;
      await sleep(2000);
    }
    throw new Error(
      `not every member has reported: ${await this.lab.onHost("controller-0", "journalctl", "-u", "etcd-report")}`,
    );
  }
}
