import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { filledIn, manualBlock } from "../../manual/blocks";
import { needs } from "../../needs";

const { test } = needs("jq");

const RULES = [
  {
    alert: "etcdMembersDown",
    expr: 'rate(etcd_network_peer_sent_failures_total{job=~".*etcd.*"}[120s]) > 0.01\n',
    for: "20m",
    labels: { severity: "warning" },
    annotations: { summary: "etcd cluster members are down.", runbook_url: "https://example.test/a" },
  },
  // The mixin has several alerts twice, with another threshold for each severity.
  ...["warning", "critical"].map((severity) => ({
    alert: "etcdHighFsyncDurations",
    expr: "up > 1",
    for: "10m",
    labels: { severity },
    annotations: { runbook_url: "https://example.test/c" },
  })),
  {
    alert: "etcdMemberRestartsOften",
    expr: "up > 3",
    labels: { severity: "warning" },
    annotations: { runbook_url: "https://example.test/b" },
  },
];

// Cloud Monitoring in a project without metrics, as its API reference describes it: a policy's metrics must exist unless
// it has `disableMetricValidation`, every POST creates another object, and an empty list is left out of the answer.
const STAND_INS = `
gcloud() { [ "$*" = "auth print-access-token --project=acme" ] && echo secret-token; }
curl() {
  local url body kind
  case "$*" in *secret-token*) return 1 ;; esac
  [ "$(cat)" = "Authorization: Bearer secret-token" ] || return 22
  while [ $# -gt 0 ]; do
    case $1 in https://*) url=$1 ;; --data) body=$2 ;; esac
    shift
  done
  kind=$(echo "$url" | sed 's|https://monitoring.googleapis.com/v3/projects/acme/||; s|?.*||')
  [ -f "$kind" ] || return 22
  if [ -z "$body" ]; then jq -s --arg kind "$kind" 'if . == [] then {} else {($kind): .} end' "$kind"; return; fi
  [ -z "$FAIL" ] || case $body in *"$FAIL"*) return 22 ;; esac
  echo "$body" | jq -e 'all(.conditions[]?; .conditionPrometheusQueryLanguage.disableMetricValidation)' >/dev/null || return 22
  echo "$body" | jq -c --arg name "projects/acme/$kind/1" '{name: $name} + .' | tee -a "$kind"
}
`;

test("the alerts for Google Cloud need no metrics yet, and repeating the block creates only what is missing", () => {
  const home = mkdtempSync(join(tmpdir(), "etcd-alerts-"));
  const files = {
    "etcd-alerts.json": JSON.stringify({ groups: [{ name: "etcd", rules: RULES }] }),
    "Pulumi.prod.env": "export PROJECT=acme\n",
    notificationChannels: "",
    alertPolicies: "",
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
  const script = STAND_INS + filledIn(manualBlock("google-alerts"), { EMAIL: "ops@example.test" });
  const paste = (FAIL = "") =>
    spawnSync("bash", ["--norc", "-c", script], {
      cwd: home,
      env: { PATH: process.env.PATH, HOME: home, FAIL },
    }).status;
  const created = (kind: string) =>
    readFileSync(join(home, kind), "utf8")
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line));

  const statuses = [paste("etcdMemberRestartsOften"), paste(), paste()];
  const [channels, policies] = [created("notificationChannels"), created("alertPolicies")];
  rmSync(home, { recursive: true });
  expect(statuses).toEqual([22, 0, 0]);
  expect(channels).toMatchObject([{ type: "email", labels: { email_address: "ops@example.test" } }]);
  expect(policies).toMatchObject([
    {
      displayName: "etcd/etcdMembersDown (warning)",
      notificationChannels: ["projects/acme/notificationChannels/1"],
      documentation: { content: "etcd cluster members are down. https://example.test/a" },
      conditions: [{ conditionPrometheusQueryLanguage: { query: RULES[0]?.expr, duration: "1200s" } }],
    },
    { conditions: [{ conditionPrometheusQueryLanguage: { labels: { severity: "warning" } } }] },
    { conditions: [{ conditionPrometheusQueryLanguage: { labels: { severity: "critical" } } }] },
    { conditions: [{ conditionPrometheusQueryLanguage: { duration: "0s" } }] },
  ]);
});
