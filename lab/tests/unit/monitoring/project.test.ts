import { emptyState, methodFor } from "../../../monitoring/project.ts";

// What the lab's Cloud Monitoring refuses. tests/soak/alerts.test.ts has a VM without the role.

const NOW = Date.now();
const series = (offsetS: number, labels: object = {}, fields: object = {}) => ({
  metric: { type: "custom.googleapis.com/test/ok" },
  resource: {
    type: "generic_node",
    labels: { project_id: "p", location: "us-west1", namespace: "etcd", node_id: "a", ...labels },
  },
  points: [
    { interval: { endTime: new Date(NOW + offsetS * 1000).toISOString() }, value: { int64Value: "1" } },
  ],
  ...fields,
});

function post(...requests: object[]): void {
  const [state, method] = [emptyState(), methodFor("POST", new URL("http://lab/v3/projects/p/timeSeries"))];
  for (const one of requests) method?.answer(state, { timeSeries: [one] });
  expect(state.timeSeries.flatMap(({ points }) => points)).toHaveLength(requests.length);
}

test("it stores points that are in order, and five seconds apart in each series", () => {
  post(series(0), series(5), series(0, { node_id: "b" }));
});

test.each([
  ["a point out of order", [series(0), series(-60)], "in order"],
  ["a point that it already has", [series(0), series(0)], "in order"],
  ["points too close together", [series(0), series(4)], "more frequently"],
  ["a point from the future", [series(400)], "in the future"],
  ["an unknown field", [series(0, {}, { kind: "GAUGE" })], "kind"],
  ["an unknown label of the resource", [series(0, { zone: "us-west1-a" })], "zone"],
  ["another project's point", [series(0, { project_id: "q" })], "project_id"],
])("it refuses %s", (_, requests, reason) => {
  expect(() => post(...requests)).toThrow(reason);
});
