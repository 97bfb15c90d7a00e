import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gcpProgram, type Settings } from "./harness/gcpProgram.ts";
import { Provider } from "./harness/provider.ts";
import { type ApiRequest, labApp, RecordedApi, requestsByResource } from "./harness/recordedApi.ts";
import { SmallEngine } from "./harness/smallEngine.ts";

/*
 * Compares the stand-in with the requests that the official plugin 9.35.0 sent for one controller's resources. Each
 * resource must get the same requests in the same order, with the same queries and bodies. README.md lists where the
 * stand-in differs, and why.
 */
const recorded = readSteps(join(import.meta.dirname, "cases/gcp-requests.jsonl"));

/** What each recorded step changed, on top of those before it. `fails` marks a step that failed. */
const STEPS: [title: string, changes: Settings, how?: { refresh?: boolean; fails?: boolean }][] = [
  ["up: create everything", {}],
  ["labels added", { labels: { team: "infra" } }],
  ["data disk grows", { dataDiskSizeGb: 60 }],
  ["machine type changes", { machineType: "e2-standard-4" }],
  ["boot disk grows", { bootDiskSizeGb: 30 }],
  [
    "sshReach external: access configs added, NAT removed",
    { external: true, sshSourceRange: "203.0.113.0/24" },
    { fails: true },
  ],
  ["sshReach internal again", { external: false }],
  ["deletionProtection on", { deletionProtection: true }],
  ["deletionProtection off", { deletionProtection: false }],
  ["machine type that does not exist: stopped, refused", { machineType: "e2-standrad-4" }, { fails: true }],
  [
    "machine type taken back, up --refresh: nothing starts the VM",
    { machineType: "e2-standard-4" },
    { refresh: true },
  ],
  ["an image: VMs replaced one by one", { image: "debian-13" }, { fails: true }],
  ["image taken back: controller-0 made again", { image: "debian-12" }],
];

const api = new RecordedApi(labApp());
let engine: SmallEngine;
beforeAll(async () => {
  await api.start();
  const gcp = Provider.start("gcp", {
    project: "etcd-lab",
    region: "us-west1",
    accessToken: "/dev/null/lab",
    // The recordings were made without it.
    addPulumiAttributionLabel: "false",
    computeCustomEndpoint: `${api.url}/compute/v1/`,
    iamBetaCustomEndpoint: `${api.url}/iam/v1/`,
  });
  engine = new SmallEngine(gcp);
});
afterAll(() => api.stop());

let settings: Settings = {};
test.each(STEPS)("%s", async (title, changes, { refresh = false, fails = false } = {}) => {
  settings = { ...settings, ...changes };
  const expected = recorded.get(title) ?? [];
  refuseAsRecorded(expected);
  if (refresh) await engine.refresh();
  expect(await engine.up(gcpProgram(settings))).toBe(!fails);
  expect(requestsByResource(api.take(), "controller-0")).toEqual(
    requestsByResource(expected, "controller-0"),
  );
  if (!fails && !refresh) {
    expect(await engine.up(gcpProgram(settings))).toBe(true);
    expect(api.take()).toEqual([]);
  }
  if (title === STEPS[0]?.[0]) {
    await engine.refresh();
    expect(requestsByResource(api.take(), "controller-0")).toEqual(
      requestsByResource(recorded.get("refresh") ?? [], "controller-0"),
    );
  }
});

test("destroy", async () => {
  await engine.destroy();
  expect(requestsByResource(api.take(), "controller-0")).toEqual(
    requestsByResource(recorded.get("destroy") ?? [], "controller-0"),
  );
});

test("STEPS covers every recorded step", () => {
  const titles = [...STEPS.map(([title]) => title), "refresh", "destroy"];
  expect([...recorded.keys()].sort()).toEqual(titles.sort());
});

/** The lab's API rejected some requests during the recording, and may accept them today. */
function refuseAsRecorded(requests: ApiRequest[]): void {
  const refused = requests.flatMap(({ method, path, status }) =>
    status === undefined ? [] : [[`${method} ${path}`, status] as const],
  );
  api.refusals = new Map(refused);
}

function readSteps(file: string): Map<string, ApiRequest[]> {
  const steps = new Map<string, ApiRequest[]>();
  let current: ApiRequest[] = [];
  for (const line of readFileSync(file, "utf8").trim().split("\n")) {
    // A null is a field that is not sent.
    const entry = JSON.parse(line, (_key, value) => value ?? undefined) as ApiRequest | { step: string };
    if ("step" in entry) {
      current = [];
      steps.set(entry.step, current);
    } else current.push(entry);
  }
  return steps;
}
