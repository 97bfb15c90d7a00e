import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { evaluate, promqlNameOf } from "./promtool.ts";
import { AlertPolicy, CreateTimeSeries, NotificationChannel, type TimeSeries } from "./schemas.ts";

// One project's Cloud Monitoring, without its IAM. The lab and the canned Google each add their own.

type Policy = z.infer<typeof AlertPolicy>;

/** Plain JSON, so that a caller can store or copy it. */
export type MonitoringState = {
  timeSeries: TimeSeries[];
  /** Only Google sets `validity` and `verificationStatus`, so a test does that in its place. */
  alertPolicies: (Policy & { name: string; validity?: { code?: number; message?: string } })[];
  notificationChannels: (z.infer<typeof NotificationChannel> & {
    name: string;
    verificationStatus?: string;
  })[];
  lastId: number;
};

export function emptyState(): MonitoringState {
  return { timeSeries: [], alertPolicies: [], notificationChannels: [], lastId: 0 };
}

export class MonitoringError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

interface Call {
  readonly state: MonitoringState;
  readonly project: string;
  /** The ID of the policy in the path, if it has one. */
  readonly id: string;
  readonly query: URLSearchParams;
  readonly body: unknown;
}

/** `METHOD PATH` with the project left out, the permission under `monitoring.`, and the answer. */
const METHODS: readonly (readonly [string, string, (call: Call) => object])[] = [
  ["POST v3/timeSeries", "timeSeries.create", addPoints],
  ["GET v3/timeSeries", "timeSeries.list", listSeries],
  ["GET v1/location/global/prometheus/api/v1/query", "timeSeries.list", runQuery],
  [
    "GET v3/notificationChannels",
    "notificationChannels.list",
    ({ state }) => page("notificationChannels", state.notificationChannels),
  ],
  ["POST v3/notificationChannels", "notificationChannels.create", addChannel],
  ["GET v3/alertPolicies", "alertPolicies.list", ({ state }) => page("alertPolicies", state.alertPolicies)],
  ["POST v3/alertPolicies", "alertPolicies.create", addPolicy],
  ["PATCH v3/alertPolicies/ID", "alertPolicies.update", updatePolicy],
  ["DELETE v3/alertPolicies/ID", "alertPolicies.delete", deletePolicy],
];

export interface Method {
  readonly project: string;
  readonly permission: string;
  /** Changes the state in place. @throws MonitoringError */
  readonly answer: (state: MonitoringState, body: unknown) => object;
}

/** @param url its path ends with the API's own, such as `/v3/projects/P/timeSeries`. */
export function methodFor(verb: string, url: URL): Method | undefined {
  const [, version, project = "", rest = "", id = ""] =
    /\/(v[13])\/projects\/([^/]+)\/(.*?)(?:\/(\d+))?$/.exec(url.pathname) ?? [];
  const [, permission, run] =
    METHODS.find(([line]) => line === `${verb} ${version}/${rest}${id && "/ID"}`) ?? [];
  if (!run) return undefined;
  return {
    project,
    permission: `monitoring.${permission}`,
    answer: (state, body) => run({ state, project, id, query: url.searchParams, body }),
  };
}

function parse<T>(schema: z.ZodType<T>, body: unknown): T {
  const { data, error } = schema.safeParse(body);
  if (error) throw new MonitoringError(400, `Invalid JSON payload received. ${z.prettifyError(error)}`);
  return data;
}

/** Google leaves out an empty list. */
function page(field: string, items: readonly object[]): object {
  return items.length > 0 ? { [field]: items } : {};
}

/** The limits are from https://cloud.google.com/monitoring/quotas and the API's troubleshooting page. */
function addPoints({ state, project, body }: Call): object {
  for (const series of parse(CreateTimeSeries, body).timeSeries) {
    const { metric, resource, points } = series;
    const known = state.timeSeries.find((one) =>
      isDeepStrictEqual([one.metric, one.resource], [metric, resource]),
    );
    const [time = 0, last = 0] = [points, known?.points ?? []].map(
      (all) => Date.parse(all.at(-1)?.interval.endTime ?? "") || 0,
    );
    const fault =
      (resource.labels.project_id !== project &&
        "The project_id label must match the project in the request.") ||
      (time > Date.now() + 300_000 && "Data points cannot be written more than 5m in the future.") ||
      (time < Date.now() - 25 * 3_600_000 && "Data points cannot be written more than 25h in the past.") ||
      (time <= last && "Points must be written in order.") ||
      (time < last + 5000 &&
        "One or more points were written more frequently than the maximum sampling period configured for the metric.");
    if (fault) throw new MonitoringError(400, `One or more TimeSeries could not be written: ${fault}`);
    if (known) known.points.push(...points);
    else state.timeSeries.push(series);
  }
  return {};
}

function listSeries({ state, query }: Call): object {
  const [, type] =
    /^metric\.type="([^"]+)"(?: AND resource\.type="generic_node")?$/.exec(query.get("filter") ?? "") ?? [];
  const [start = Number.NaN, end = Number.NaN] = ["start", "end"].map((name) =>
    Date.parse(query.get(`interval.${name}Time`) ?? ""),
  );
  if (!type || !(start <= end)) throw new MonitoringError(400, "The filter or the interval is invalid.");
  const ofType = state.timeSeries.filter(({ metric }) => metric.type === type);
  if (ofType.length === 0)
    throw new MonitoringError(404, `Cannot find metric(s) that match type = "${type}".`);
  const found = ofType.flatMap(({ points, ...header }) => {
    const inside = points.filter(
      ({ interval: { endTime } }) => Date.parse(endTime) > start && Date.parse(endTime) <= end,
    );
    if (inside.length === 0) return [];
    return query.get("view") === "HEADERS" ? header : { ...header, points: inside.toReversed() };
  });
  return page("timeSeries", found);
}

function runQuery({ state, query }: Call): object {
  const result = evaluate(state.timeSeries, query.get("query") ?? "").map((metric) => ({ metric }));
  return { status: "success", data: { resultType: "vector", result } };
}

function addChannel({ state, project, body }: Call): object {
  const channel = {
    ...parse(NotificationChannel, body),
    name: `projects/${project}/notificationChannels/${++state.lastId}`,
  };
  state.notificationChannels.push(channel);
  return channel;
}

/** Reports differ on whether Google accepts a query on a metric without any point, so the lab does not. */
function validPolicy({ notificationChannels, timeSeries }: MonitoringState, body: unknown): Policy {
  const policy = parse(AlertPolicy, body);
  const reminded = policy.alertStrategy.notificationChannelStrategy.flatMap(
    (one) => one.notificationChannelNames,
  );
  const unknown =
    policy.notificationChannels.find(
      (name) => !notificationChannels.some((channel) => channel.name === name),
    ) ?? reminded.find((name) => !policy.notificationChannels.includes(name));
  if (unknown) throw new MonitoringError(400, `The policy cannot notify the channel ${unknown}.`);
  const known = timeSeries.map(({ metric }) => promqlNameOf(metric.type));
  const used = policy.conditions[0].conditionPrometheusQueryLanguage.query.match(/[\w:]+(?=\{)/g) ?? [];
  const invalid = used.filter((name) => !known.includes(name));
  if (invalid.length > 0)
    throw new MonitoringError(400, `The following PromQL metric(s) are invalid: ${invalid.join(", ")}`);
  return policy;
}

/** A condition with a name updates the existing one. A condition without a name replaces it, and gets a new ID. */
function withConditionName(state: MonitoringState, policy: Policy, name: string, existing?: string): Policy {
  const [condition] = policy.conditions;
  if (condition.name && condition.name !== existing)
    throw new MonitoringError(400, `The policy has no condition ${condition.name}.`);
  return {
    ...policy,
    conditions: [{ ...condition, name: condition.name ?? `${name}/conditions/${++state.lastId}` }],
  };
}

function addPolicy({ state, project, body }: Call): object {
  const name = `projects/${project}/alertPolicies/${++state.lastId}`;
  const policy = { ...withConditionName(state, validPolicy(state, body), name), name };
  state.alertPolicies.push(policy);
  return policy;
}

function policyIn({ state, id }: Call): MonitoringState["alertPolicies"][number] {
  const policy = state.alertPolicies.find(({ name }) => name.endsWith(`/${id}`));
  if (!policy) throw new MonitoringError(404, `The alert policy ${id} does not exist.`);
  return policy;
}

/** Each field in the mask is replaced whole, or cleared if the body lacks it. Without a mask, the body replaces the policy. */
function updatePolicy(call: Call): object {
  const { state, query, body } = call;
  const policy = policyIn(call);
  const { name, validity, ...fields } = policy;
  const sent = parse(z.record(z.string(), z.unknown()), body);
  const mask = parse(z.array(AlertPolicy.keyof()), query.get("updateMask")?.split(",") ?? []);
  const masked = Object.fromEntries(mask.map((field) => [field, sent[field]]));
  const valid = validPolicy(state, mask.length > 0 ? { ...fields, ...masked } : sent);
  // Google does not say when it clears `validity`, so no update does that here.
  const updated = {
    ...withConditionName(state, valid, name, fields.conditions[0].name),
    name,
    ...(validity && { validity }),
  };
  state.alertPolicies[state.alertPolicies.indexOf(policy)] = updated;
  return updated;
}

function deletePolicy(call: Call): object {
  call.state.alertPolicies.splice(call.state.alertPolicies.indexOf(policyIn(call)), 1);
  return {};
}
