import { EditedAnswers } from "../../../screens/editedAnswers.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";

// The firewall rules of the cluster's network that the stack has not declared.

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const LIST = "projects/etcd-lab/global/firewalls";
const NETWORKS = "https://www.googleapis.com/compute/v1/projects/etcd-lab/global/networks";
const ALLOW_INTERNAL = {
  name: "allow-internal",
  network: `${NETWORKS}/kubernetes-the-hard-way`,
  direction: "INGRESS",
  allowed: [{ IPProtocol: "tcp" }, { IPProtocol: "udp" }, { IPProtocol: "icmp" }],
  sourceRanges: ["10.240.0.0/24"],
};
const FOR_CLIENTS = { allowed: [{ IPProtocol: "tcp", ports: ["2379"] }] };

/** The rule is on the second page of the list, after the stack's own. */
function verifyWith(rule: object) {
  const answers = new EditedAnswers();
  const { google } = answers.recording;
  google[LIST] = { answer: { ...answers.inGoogle("/firewalls").answer, nextPageToken: "a+b" } };
  google[`${LIST}?pageToken=a%2Bb`] = { answer: { items: [{ ...ALLOW_INTERNAL, ...rule }] } };
  return answers.runBoth(printed);
}

test.each([
  ["has no target tags", {}, "ports 2379, 2380 and 2381"],
  ["has a tag of the controllers", { targetTags: ["kubernetes-the-hard-way"], ...FOR_CLIENTS }, "port 2379"],
  [
    "has their account",
    { targetServiceAccounts: ["etcd-controller@etcd-lab.iam.gserviceaccount.com"], ...FOR_CLIENTS },
    "port 2379",
  ],
])("a rule that %s gets a note, and is no failure", async (_, rule, ports) => {
  const { verify, verifyText } = await verifyWith(rule);
  expect(verifyText.match(/^Note: The firewall.*/gm)).toEqual([
    expect.stringContaining(`rule allow-internal opens the controllers' ${ports} to more sources`),
  ]);
  expect([verify.hasDrift, verify.findings]).toEqual([false, []]);
});

test.each([
  ["has other target tags", { targetTags: ["worker"] }],
  ["is in another network", { network: `${NETWORKS}/default` }],
  ["is disabled", { disabled: true }],
  ["only denies", { allowed: undefined, denied: [{ IPProtocol: "all" }] }],
  ["admits only UDP", { allowed: [{ IPProtocol: "udp" }] }],
  ["admits only what apiServerSourceRanges does", { ...FOR_CLIENTS, sourceRanges: ["10.240.0.1"] }],
])("a rule that %s gets none", async (_, rule) => {
  expect((await verifyWith(rule)).verifyText).not.toContain("allow-internal");
});

test("a login that may not list the rules is told so, and the rest is still compared", async () => {
  const answers = new EditedAnswers();
  answers.recording.google[LIST] = { error: "Required 'compute.firewalls.list' permission" };
  const { verify, verifyText } = await answers.runBoth(printed);
  expect(verifyText).toMatch(/^firewall +ok .*^Not checked: the network's other firewall rules: Required/ms);
  expect(verify.hasDrift).toBe(false);
});
