// The request bodies of Cloud Monitoring's v3 API, from its discovery document. They have only the fields that the product
// or a test sends, so the lab refuses more than Google does.

import { z } from "zod";

const Labels = z.record(z.string(), z.string());
const Seconds = z.string().regex(/^\d+s$/);
const secondsOf = (text: string): number => Number.parseInt(text, 10);

export const TimeSeries = z.strictObject({
  metric: z.strictObject({
    type: z.string().regex(/^custom\.googleapis\.com\/[\w/]+$/),
    labels: Labels.default({}),
  }),
  resource: z.strictObject({
    type: z.literal("generic_node"),
    labels: z.strictObject({
      project_id: z.string(),
      // A region or a zone.
      location: z.string().regex(/^[a-z]+-[a-z]+\d+(-[a-z])?$/),
      namespace: z.string(),
      node_id: z.string(),
    }),
  }),
  points: z.array(
    z.strictObject({
      interval: z.strictObject({ endTime: z.iso.datetime() }),
      value: z.strictObject({ int64Value: z.string().regex(/^\d+$/) }),
    }),
  ),
});
export type TimeSeries = z.infer<typeof TimeSeries>;

/** A request may add only one point to each of its time series. */
export const CreateTimeSeries = z.strictObject({
  timeSeries: z
    .array(TimeSeries.refine(({ points }) => points.length === 1, "each must have exactly one point"))
    .min(1)
    .max(200),
});

export const NotificationChannel = z.strictObject({
  type: z.literal("email"),
  displayName: z.string().max(512),
  labels: z.strictObject({ email_address: z.email() }),
  enabled: z.boolean().default(true),
});

export const AlertPolicy = z.strictObject({
  displayName: z.string().max(512),
  enabled: z.boolean().default(true),
  severity: z.enum(["CRITICAL", "ERROR", "WARNING"]).optional(),
  userLabels: z
    .record(z.string().regex(/^[a-z][a-z0-9_-]{0,62}$/), z.string().regex(/^[a-z0-9_-]{0,63}$/))
    .optional(),
  combiner: z.literal("OR"),
  // A PromQL condition must be a policy's only one.
  conditions: z.tuple([
    z.strictObject({
      name: z.string().optional(),
      displayName: z.string(),
      conditionPrometheusQueryLanguage: z.strictObject({
        query: z.string(),
        duration: Seconds,
        labels: Labels.optional(),
        evaluationInterval: Seconds.refine((text) => secondsOf(text) % 30 === 0),
      }),
    }),
  ]),
  documentation: z.strictObject({
    subject: z.string().max(255),
    mimeType: z.literal("text/markdown"),
    content: z.string().max(8192),
    links: z
      .array(z.strictObject({ displayName: z.string().max(63), url: z.url() }))
      .max(3)
      .optional(),
  }),
  notificationChannels: z.array(z.string()).max(16),
  alertStrategy: z.strictObject({
    autoClose: Seconds.optional(),
    notificationChannelStrategy: z.array(
      z.strictObject({
        notificationChannelNames: z.array(z.string()),
        renotifyInterval: Seconds.refine((text) => secondsOf(text) >= 1800 && secondsOf(text) <= 86_400),
      }),
    ),
  }),
});
