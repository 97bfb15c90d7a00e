import * as pulumi from "@pulumi/pulumi";
import {
  earliestDeadlines,
  noteNewEndpoints,
  noteRenewals,
} from "../../../../components/outputs/renewalNotice.ts";
import type { Pki } from "../../../../components/resources/pki.ts";
import type { Plan } from "../../../../core/plan/plan.ts";
import { issue, LEAF_EXTENSIONS } from "../../../companyPki.ts";

const OLD_CA = issue(undefined);
// A CA that takes the place of a lost one has the same subject, and another key.
const NEW_CA = issue(undefined);
const OLD_LEAF = issue(OLD_CA, { name: "etcd-client", extensions: LEAF_EXTENSIONS });
const LEAF_END = "2098-01-01T00:00:00Z";

/** The deadline and the warning of a run that replaces the client certificate and trusts these CAs. */
async function replaceClientCertificate(
  trusted: string,
  oldCaEnd = "2099-01-01T00:00:00Z",
  replacedCertificateExpiry: Record<string, string> = {},
  cas = { caActive: 1, caTrusted: [1] },
) {
  const warn = jest.spyOn(pulumi.log, "warn").mockClear().mockResolvedValue();
  const leaf = { validityEndTime: pulumi.output("2100-01-01T00:00:00Z") };
  const pki = { kubernetes: leaf, etcdClient: leaf, caBundlePem: pulumi.output(trusted) } as Pki;
  const lastOutputs = {
    settings: { caActive: 1 },
    certificateExpiry: { "ca-1": oldCaEnd, "etcd-client": LEAF_END },
    etcdClientCertPem: OLD_LEAF.cert,
    replacedCertificateExpiry,
  };
  const deadlines = await noteRenewals(pki, Promise.resolve({ lastOutputs } as Plan), cas);
  return { deadline: earliestDeadlines(deadlines)["etcd-client"] ?? "", warning: warn.mock.calls.join("\n") };
}

test("the API servers have until the old certificate expires, as long as its CA is trusted", async () => {
  expect(await replaceClientCertificate(NEW_CA.cert + OLD_CA.cert)).toEqual({
    deadline: LEAF_END,
    warning: expect.stringContaining(`before the old one expires at ${LEAF_END}`),
  });
});

test("the API servers have only until the old CA expires, if that is earlier", async () => {
  const { deadline } = await replaceClientCertificate(OLD_CA.cert + NEW_CA.cert, "2097-01-01T00:00:00Z");
  expect(deadline).toBe("2097-01-01T00:00:00Z");
});

test("in step 2 of a rotation, the API servers have until the old CA is removed, and need the key too", async () => {
  const cas = { caActive: 2, caTrusted: [1, 2] };
  const { warning } = await replaceClientCertificate(OLD_CA.cert + NEW_CA.cert, undefined, {}, cas);
  expect([warning.includes("and its key before CA 1 is removed"), warning.includes(LEAF_END)]).toEqual([
    true,
    false,
  ]);
});

test("in step 2, they have less if the old CA ends within a year", async () => {
  const [cas, end] = [{ caActive: 2, caTrusted: [1, 2] }, new Date(Date.now() + 864_000_000).toISOString()];
  const { warning } = await replaceClientCertificate(OLD_CA.cert + NEW_CA.cert, end, {}, cas);
  expect(warning).toContain(`in any case before ${end}`);
});

test("a rotation that is abandoned after step 1 keeps an earlier reminder", async () => {
  const leaf = { validityEndTime: pulumi.output(LEAF_END) };
  const replacedCertificateExpiry = { "etcd-client": LEAF_END };
  const plan = {
    lastOutputs: { settings: { caActive: 1, caTrusted: [1, 2] }, replacedCertificateExpiry },
  } as Plan;
  const pki = { kubernetes: leaf, etcdClient: leaf } as Pki;
  expect(await noteRenewals(pki, Promise.resolve(plan), { caActive: 1, caTrusted: [1] })).toEqual({
    "etcd-client": { "ca-1": LEAF_END },
  });
});

test("step 3 ends the reminders of step 2, also in format 5644450f", async () => {
  const leaf = { validityEndTime: pulumi.output(LEAF_END) };
  const lastOutputs = {
    settings: { caActive: 2, caTrusted: [1, 2] },
    replacedCertificateExpiry: { "etcd-client": LEAF_END },
  };
  const pki = { kubernetes: leaf, etcdClient: leaf } as Pki;
  const deadlinesWith = (caTrusted: number[]) =>
    noteRenewals(pki, Promise.resolve({ lastOutputs } as Plan), { caActive: 2, caTrusted });
  expect([await deadlinesWith([1, 2]), await deadlinesWith([2])]).toEqual([
    { "etcd-client": { "ca-1": LEAF_END } },
    {},
  ]);
});

describe("run after run", () => {
  type Run = [caActive: number, caTrusted: number[], renews?: "renews"];
  const STEP_1: Run = [1, [1, 2]];
  const STEP_2: Run = [2, [1, 2]];

  /** Returns the last run's warning, and the CAs that it records. Each new certificate lasts a year longer. */
  async function after(...runs: Run[]) {
    const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue();
    let year = 2080;
    const end = () => `${year}-01-01T00:00:00Z`;
    const outputsOf = (caActive: number, caTrusted: number[], replacedExpiryByCa = {}) => ({
      settings: { caActive, caTrusted },
      certificateExpiry: { "etcd-client": end() },
      replacedExpiryByCa: replacedExpiryByCa as Record<string, object>,
    });
    let lastOutputs = outputsOf(1, [1]);
    for (const [caActive, caTrusted, renews] of runs) {
      if (renews || caActive !== lastOutputs.settings.caActive) year++;
      const leaf = { validityEndTime: pulumi.output(end()) };
      const pki = { kubernetes: leaf, etcdClient: leaf } as Pki;
      warn.mockClear();
      const deadlines = await noteRenewals(pki, Promise.resolve({ lastOutputs } as Plan), {
        caActive,
        caTrusted,
      });
      lastOutputs = outputsOf(caActive, caTrusted, deadlines);
    }
    const cas = Object.keys(lastOutputs.replacedExpiryByCa["etcd-client"] ?? {});
    return { cas, warning: warn.mock.calls.join("\n") };
  }

  test.each<[string, Run[], string[], RegExp]>([
    ["step 1", [STEP_1], [], /^$/],
    ["a renewal after step 1", [STEP_1, [1, [1, 2], "renews"]], ["ca-1"], /before the old one expires/],
    ["a renewal after step 2", [STEP_1, STEP_2, [2, [1, 2], "renews"]], ["ca-1", "ca-2"], /before CA 1 is/],
    ["step 3", [STEP_1, STEP_2, [2, [2]]], [], /^$/],
    ["rolling back step 2", [STEP_1, STEP_2, STEP_1], ["ca-1", "ca-2"], /its key before CA 2 is removed/],
    ["step 2 again", [STEP_1, STEP_2, STEP_1, STEP_2], ["ca-1", "ca-2"], /its key before CA 1 is removed/],
    // An API server that never got the files of step 2 still has the first certificate.
    ["rolling back step 1 too", [STEP_1, STEP_2, STEP_1, [1, [1]]], ["ca-1"], /^$/],
  ])("%s", async (_, runs, cas, warning) => {
    expect(await after(...runs)).toEqual({ cas, warning: expect.stringMatching(warning) });
  });
});

test("a new certificate that ends with the same CA calls for a rotation", async () => {
  const { warning } = await replaceClientCertificate(OLD_CA.cert, "2097-01-01T00:00:00Z");
  expect(warning).toMatch(/stops working at the same time.*Rotate the CA/);
});

test("the API servers need the new certificate at once if the old one's CA is no longer trusted", async () => {
  const { deadline, warning } = await replaceClientCertificate(NEW_CA.cert);
  expect(Date.parse(deadline)).toBeLessThanOrEqual(Date.now());
  expect(warning).toMatch(/has a new CA.*caCertPem right away/);
});

test.each([
  ["stays if it is still ahead, because the API servers may have the first certificate", "2096", "2096"],
  ["gives way to an earlier one", "2099", "2098"],
  ["is dropped once it has passed", "2020", "2098"],
])("the deadline of an earlier replacement %s", async (_, recordedYear, expectedYear) => {
  const recorded = { "etcd-client": `${recordedYear}-01-01T00:00:00Z` };
  const deadline = `${expectedYear}-01-01T00:00:00Z`;
  expect(await replaceClientCertificate(OLD_CA.cert, undefined, recorded)).toEqual({
    deadline,
    warning: expect.stringContaining(`before the old one expires at ${deadline}`),
  });
});

test("a deadline that has passed is not named as one to meet, and the reminders begin with this run", async () => {
  const { deadline, warning } = await replaceClientCertificate(OLD_CA.cert, "2020-01-01T00:00:00Z");
  expect(warning).toContain("right away, because the old one expired at 2020-01-01T00:00:00Z");
  expect(Date.parse(deadline)).toBeGreaterThan(Date.now() - 3_600_000);
});

test("the warning says which API servers it concerns", async () => {
  expect((await replaceClientCertificate(OLD_CA.cert)).warning).toContain("the output etcdClientCertPem");
});

test.each([
  [["a"], [expect.stringContaining("add b,c to --etcd-servers")]],
  [["a", "b", "c", "d"], []],
  [undefined, []],
])("after a run with the endpoints %j, only new ones get a warning", async (endpoints, warnings) => {
  const warn = jest.spyOn(pulumi.log, "warn").mockClear().mockResolvedValue();
  const plan = Promise.resolve({ lastOutputs: { endpoints } } as Plan);
  await noteNewEndpoints(["a", "b", "c"], plan, {} as pulumi.Resource);
  expect(warn.mock.calls.map(([text]) => text)).toEqual(warnings);
});
