import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import execa from "execa";
import { filledIn, manualBlock } from "../../manual/blocks";
import { needs } from "../../needs";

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

const API = "https://monitoring.googleapis.com";

/** The fields of a notification channel or an alert policy that the server below reads. */
interface Resource {
  readonly displayName: string;
  readonly conditions?: { conditionPrometheusQueryLanguage: { disableMetricValidation?: boolean } }[];
}

let home: string;
let created: Record<string, Resource[]>;
/** The server refuses each request whose method, path and body match this. */
let refused: RegExp | undefined;

const failure = (code: number, message: string): [number, object] => [code, { error: { code, message } }];

// Cloud Monitoring in a project without metrics, as its API reference describes it: a policy's metrics must exist unless
// it has `disableMetricValidation`, every POST creates another object, and an empty list is left out of the answer.
function answerTo({ method, url = "", headers }: IncomingMessage, body: string): [number, object] {
  if (headers.authorization !== "Bearer secret-token") return failure(401, "Invalid credentials");
  const kind = /^\/v3\/projects\/acme\/(\w+)(\?|$)/.exec(url)?.[1] ?? "";
  const list = created[kind];
  if (!list) return failure(404, "Not found");
  if (refused?.test(`${method} ${url} ${body}`)) return failure(403, "The caller does not have permission");
  if (method === "GET") return [200, list.length > 0 ? { [kind]: list } : {}];
  const resource: Resource = { name: `projects/acme/${kind}/${list.length + 1}`, ...JSON.parse(body) };
  if (resource.conditions?.some((each) => !each.conditionPrometheusQueryLanguage.disableMetricValidation))
    return failure(400, "The following PromQL metric(s) are invalid");
  list.push(resource);
  return [200, resource];
}

const monitoring = createServer(async (request, response) => {
  const [status, answer] = answerTo(request, await text(request));
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(answer, null, 2));
});

beforeAll(() => once(monitoring.listen(0, "127.0.0.1"), "listening"));
afterAll(() => monitoring.close());

beforeEach(() => {
  created = { notificationChannels: [], alertPolicies: [] };
  refused = undefined;
  home = mkdtempSync(join(tmpdir(), "etcd-alerts-"));
  writeFileSync(join(home, "etcd-alerts.json"), JSON.stringify({ groups: [{ name: "etcd", rules: RULES }] }));
  writeFileSync(join(home, "Pulumi.prod.env"), "export PROJECT=acme\n");
});
afterEach(() => rmSync(home, { recursive: true }));

/** Runs the real curl, unless the token is among its arguments, where other users of the machine could read it. */
const STAND_INS = `
gcloud() { [ "$*" = "auth print-access-token --project=acme" ] && echo secret-token; }
curl() { case "$*" in *secret-token*) return 1 ;; *) command curl "$@" ;; esac; }
`;

/** Pastes the block, with the server above in place of Google's. */
function paste(shell: string) {
  const block = filledIn(manualBlock("google-alerts"), { EMAIL: "ops@example.test" });
  expect(block.match(/https?:\/\/[^/]+/g)).toEqual([API]);
  const { port } = monitoring.address() as AddressInfo;
  return execa(shell, ["-c", STAND_INS + block.replace(API, `http://127.0.0.1:${port}`)], {
    cwd: home,
    env: { PATH: process.env.PATH, HOME: home },
    extendEnv: false,
    stdin: "ignore",
    reject: false,
  });
}

const SHELLS = Object.entries({ bash: needs("curl", "jq"), zsh: needs("curl", "jq", "zsh") });

for (const [shell, { describe }] of SHELLS)
  describe(`the alerts for Google Cloud, pasted into ${shell},`, () => {
    test.each([
      ["the list of channels", /^GET .*notificationChannels/],
      ["the new channel", /^POST .*notificationChannels/],
      ["a new policy", /^POST .*etcdMembersDown/],
    ])("show Google's message and stop if it refuses %s", async (_, request) => {
      refused = request;
      expect(await paste(shell)).toMatchObject({
        failed: true,
        stderr: expect.stringContaining("The caller does not have permission"),
      });
      expect(created.alertPolicies).toEqual([]);
    });

    test("need no metrics yet, and repeating the block creates only what is missing", async () => {
      refused = /^POST .*etcdMemberRestartsOften/;
      expect(await paste(shell)).toMatchObject({ failed: true });
      refused = undefined;
      const stdout = RULES.map((_, index) => `projects/acme/alertPolicies/${index + 1}`).join("\n");
      expect(await paste(shell)).toMatchObject({ exitCode: 0, stdout, stderr: "" });
      expect(await paste(shell)).toMatchObject({ exitCode: 0, stdout, stderr: "" });

      expect(created.notificationChannels).toMatchObject([
        { type: "email", labels: { email_address: "ops@example.test" } },
      ]);
      expect(created.alertPolicies).toMatchObject([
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
  });
