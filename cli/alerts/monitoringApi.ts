import { randomUUID } from "node:crypto";
import { z } from "zod";
import { googleJsonIn } from "../../client/http/googleJson.ts";
import { type HttpOptions, httpRequest } from "../../client/http/request.ts";
import { type ClusterLabels, MEMBERS_METRIC, OK_METRIC, RESOURCE_TYPE } from "../../core/alerts/reports.ts";
import { at } from "../../core/json.ts";
import { MONITORING_API } from "../preflight/project.ts";
import type { Login } from "../preflight/tools.ts";

/**
 * The fields that are read here. Google leaves out an empty list. An update sends the conditions, the documentation and the
 * strategy back, so those keep the fields that are unknown here, which a team may have set.
 */
const AlertPolicy = z.object({
  name: z.string(),
  displayName: z.string().default(""),
  enabled: z.boolean().default(true),
  userLabels: z.record(z.string(), z.string()).default({}),
  notificationChannels: z.array(z.string()).default([]),
  conditions: z
    .array(
      z.looseObject({ conditionPrometheusQueryLanguage: z.looseObject({ query: z.string() }).optional() }),
    )
    .default([]),
  documentation: z.looseObject({ subject: z.string().optional(), content: z.string().optional() }).optional(),
  alertStrategy: z
    .looseObject({
      notificationChannelStrategy: z
        .array(z.looseObject({ notificationChannelNames: z.array(z.string()).default([]) }))
        .optional(),
    })
    .optional(),
  /** Why Google considers the policy invalid. Such a policy opens no incidents. */
  validity: z.object({ code: z.number().default(0), message: z.string().default("") }).optional(),
});
export type AlertPolicy = z.infer<typeof AlertPolicy>;

const Channel = z.object({
  name: z.string(),
  displayName: z.string().default(""),
  enabled: z.boolean().default(true),
  labels: z.object({ email_address: z.string().optional() }).default({}),
  verificationStatus: z.string().optional(),
});
export type Channel = z.infer<typeof Channel>;

const Series = z.object({
  resource: z.object({ labels: z.object({ location: z.string(), namespace: z.string() }) }),
});

const QueryAnswer = z.object({
  data: z.object({ result: z.array(z.object({ metric: z.record(z.string(), z.string()) })).default([]) }),
});

/** A project's Cloud Monitoring. This calls the API directly, because gcloud has these commands only in alpha and beta. */
export class Monitoring {
  readonly project: string;
  private readonly login: Login;

  constructor(project: string, login: Login) {
    this.project = project;
    this.login = login;
  }

  policies(): Promise<AlertPolicy[]> {
    return this.list("alertPolicies", AlertPolicy);
  }

  channels(): Promise<Channel[]> {
    return this.list("notificationChannels", Channel);
  }

  /** The clusters from which a report has arrived in the last minutes. */
  async reportingClusters(minutes: number): Promise<ClusterLabels[]> {
    const query = {
      filter: `metric.type="${MEMBERS_METRIC}" AND resource.type="${RESOURCE_TYPE}"`,
      "interval.startTime": new Date(Date.now() - minutes * 60_000).toISOString(),
      "interval.endTime": new Date().toISOString(),
      view: "HEADERS",
    };
    // Google answers 404 for a metric that nobody has written yet.
    const series = await this.list("timeSeries", Series, query).catch((error: Error) => {
      if (/Cannot find metric/.test(error.message)) return [];
      throw error;
    });
    return series.map(({ resource }) => resource.labels);
  }

  /** Creates both metrics, by writing a point to each that belongs to no cluster. */
  async createMetrics(location: string): Promise<void> {
    // Google would refuse a point that follows an earlier run's too closely in the same series.
    const labels = { project_id: this.project, location, namespace: "init", node_id: randomUUID() };
    const points = [{ interval: { endTime: new Date().toISOString() }, value: { int64Value: "1" } }];
    const timeSeries = [{ type: OK_METRIC, labels: { check: "serving" } }, { type: MEMBERS_METRIC }].map(
      (metric) => ({ metric, resource: { type: RESOURCE_TYPE, labels }, points }),
    );
    await this.call(`v3/projects/${this.project}/timeSeries`, { method: "POST", json: { timeSeries } });
  }

  /** The channel's display name is its address. */
  async createEmailChannel(address: string): Promise<Channel> {
    const json = { type: "email", displayName: address, labels: { email_address: address } };
    return Channel.parse(
      await this.call(`v3/projects/${this.project}/notificationChannels`, { method: "POST", json }),
    );
  }

  async createPolicy(json: object): Promise<void> {
    await this.call(`v3/projects/${this.project}/alertPolicies`, { method: "POST", json });
  }

  /** Changes only these fields. */
  async update(name: string, fields: object): Promise<void> {
    await this.call(`v3/${name}?updateMask=${Object.keys(fields).join(",")}`, {
      method: "PATCH",
      json: fields,
    });
  }

  async delete(name: string): Promise<void> {
    await this.call(`v3/${name}`, { method: "DELETE" });
  }

  /** Returns the labels of each result of a PromQL query. */
  async evaluate(query: string): Promise<Record<string, string>[]> {
    const path = `v1/projects/${this.project}/location/global/prometheus/api/v1/query`;
    const { data } = QueryAnswer.parse(await this.call(`${path}?${new URLSearchParams({ query })}`));
    return data.result.map(({ metric }) => metric);
  }

  private async list<T>(collection: string, item: z.ZodType<T>, query = {}): Promise<T[]> {
    const page = await this.call(`v3/projects/${this.project}/${collection}?${new URLSearchParams(query)}`);
    const pageToken = at(page, "nextPageToken");
    const rest = pageToken ? await this.list(collection, item, { ...query, pageToken }) : [];
    return [...z.array(item).parse(at(page, collection) ?? []), ...rest];
  }

  private async call(path: string, request: Pick<HttpOptions, "method" | "json"> = {}): Promise<unknown> {
    const { endpoints, accessToken } = this.login;
    const url = new URL(path, endpoints.monitoring ?? `https://${MONITORING_API}/`);
    return googleJsonIn(await httpRequest(url, { ...request, accessToken, limitMs: 30_000 }));
  }
}
