import { TYPES } from "../../../../cli/guard/changes.ts";
import { judgePreview } from "../../../../cli/guard/judge.ts";
import type { PreviewStep } from "../../../../cli/guard/preview.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import { type Inputs, ownStep, preview, stack } from "./steps.ts";

// The access that a team's own firewall rules can take away.

const ACCOUNT = "etcd-controller@p.iam.gserviceaccount.com";
const CLOSES = "takes network access away with a firewall rule outside the cluster";
const SAFE = /^etcd preview guard: dev\n✓ Safe\.\n/;
const tcp = (...ports: string[]) => [{ protocol: "tcp", ports }];

function screen(change: PreviewStep): string {
  const first = stack();
  Object.assign(first.oldState?.outputs ?? {}, {
    networkSelfLink: "https://www.googleapis.com/compute/v1/projects/p/global/networks/vpc",
    endpoints: ["https://10.240.0.10:2379", "https://10.240.0.11:2379"],
  });
  return renderTerminal(judgePreview(preview([first, change])), { isColoured: false });
}

const created = (inputs: Inputs) => ownStep("create", TYPES.firewall, "mine", { network: "vpc", ...inputs });
const edited = (old: Inputs, edit: Inputs): PreviewStep => ({
  ...created({ ...old, ...edit }),
  op: "update",
  oldState: { inputs: { network: "vpc", ...old } },
});

describe("a rule that denies", () => {
  const DENY = { denies: [{ protocol: "all" }], sourceRanges: ["0.0.0.0/0"], targetTags: ["controller"] };
  const EGRESS = { direction: "EGRESS", sourceRanges: undefined };
  const OTHERS = { targetTags: ["worker"] };
  const deny = (inputs: Inputs) => created({ ...DENY, ...inputs });

  test("ingress to the controllers' tag asks for a second look", () => {
    expect(screen(deny({}))).toBe(`etcd preview guard: dev
! Take a second look: this run ${CLOSES}.
  - mine denies traffic to the controllers
1 resource changes: + mine
`);
  });

  test.each<[string, PreviewStep]>([
    ["ingress to their account", deny({ targetTags: undefined, targetServiceAccounts: [ACCOUNT] })],
    ["ingress to a hidden account", deny({ targetTags: undefined, targetServiceAccounts: "[secret]" })],
    ["ingress to every VM", deny({ targetTags: undefined })],
    ["ingress to one's address", deny({ targetTags: undefined, destinationRanges: ["10.240.0.11"] })],
    ["only SSH", deny({ denies: tcp("22") })],
    ["ports that the preview hides", deny({ denies: "[secret]" })],
    ["ingress from their tag", deny({ ...OTHERS, sourceRanges: undefined, sourceTags: ["controller"] })],
    ["egress from their tag", deny({ ...EGRESS, destinationRanges: ["199.36.153.8/30"] })],
    ["egress from every VM", deny({ ...EGRESS, targetTags: undefined, denies: tcp("443") })],
    ["egress from their range", deny({ ...EGRESS, targetTags: undefined, sourceRanges: ["10.240.0.8/29"] })],
    ["clients' egress to their range", deny({ ...EGRESS, ...OTHERS, destinationRanges: ["10.240.0.0/24"] })],
    ["after it is enabled", edited({ ...DENY, disabled: true }, { disabled: false })],
    ["with another priority", edited(DENY, { priority: 100 })],
    ["more ports", edited({ ...DENY, denies: tcp("80") }, { denies: tcp("80", "2379") })],
    ["for a new target", edited({ ...DENY, ...OTHERS }, { targetTags: ["worker", "controller"] })],
  ])("%s does too", (_, change) => {
    expect(screen(change)).toContain(CLOSES);
  });

  test.each<[string, PreviewStep]>([
    ["ingress to other VMs", deny(OTHERS)],
    ["ingress to another account", deny({ targetTags: undefined, targetServiceAccounts: ["nodes@p"] })],
    ["ingress to another range", deny({ targetTags: undefined, destinationRanges: ["10.240.1.0/24"] })],
    ["in another network", deny({ network: "other" })],
    ["while it is disabled", deny({ disabled: true })],
    ["egress from another range", deny({ ...EGRESS, sourceRanges: ["10.9.0.0/16"], denies: tcp("25") })],
    [
      "other VMs' egress to another range",
      deny({ ...EGRESS, ...OTHERS, destinationRanges: ["10.9.0.0/16"] }),
    ],
    ["other VMs' egress to another port", deny({ ...EGRESS, ...OTHERS, denies: tcp("25") })],
    ["the same with logs", edited(DENY, { description: "audited", logConfig: { metadata: "x" } })],
    [
      "the same with explicit defaults",
      edited(DENY, { priority: 1000, direction: "INGRESS", disabled: false }),
    ],
  ])("%s is safe", (_, change) => {
    expect(screen(change)).toMatch(SAFE);
  });
});

describe("a rule that admits clients", () => {
  const CLIENTS = { allows: tcp("2379", "8080"), sourceRanges: ["10.1.0.0/24"], targetTags: ["controller"] };
  const BY_TAG = { ...CLIENTS, sourceRanges: undefined, sourceTags: ["api", "backup"] };
  const EGRESS = { direction: "EGRESS", allows: tcp("2379"), targetTags: ["api", "backup"] };
  const { oldState } = edited(CLIENTS, {});
  const deleted = { ...ownStep("delete", TYPES.firewall, "mine"), oldState };

  test("asks for a second look if it is disabled", () => {
    expect(screen(edited(CLIENTS, { disabled: true }))).toBe(`etcd preview guard: dev
! Take a second look: this run ${CLOSES}.
  - mine no longer admits some clients to the controllers' port 2379
1 resource changes: ~ mine
`);
  });

  test.each<[string, PreviewStep]>([
    ["is deleted", deleted],
    ["gets a smaller range", edited(CLIENTS, { sourceRanges: ["10.1.0.0/25"] })],
    ["loses a source tag", edited(BY_TAG, { sourceTags: ["api"] })],
    ["loses the port", edited(CLIENTS, { allows: tcp("8080") })],
    ["loses the metrics port", edited({ ...CLIENTS, allows: tcp("2381") }, { allows: tcp("9100") })],
    ["gets other targets", edited(CLIENTS, { targetTags: ["worker"] })],
    ["leads to only one controller", edited(CLIENTS, { destinationRanges: ["10.240.0.10/32"] })],
    ["moves to another network", edited(CLIENTS, { network: "other" })],
    ["gets a lower priority", edited(CLIENTS, { priority: 2000 })],
    ["loses its higher priority", edited({ ...CLIENTS, priority: 0 }, { priority: undefined })],
    ["is for the clients' egress, and is disabled", edited(EGRESS, { disabled: true })],
    ["is for the clients' egress, and loses one", edited(EGRESS, { targetTags: ["api"] })],
  ])("does too if it %s", (_, change) => {
    expect(screen(change)).toContain(CLOSES);
  });

  test.each<[string, PreviewStep]>([
    ["loses another port", edited(CLIENTS, { allows: tcp("2379") })],
    ["has its range split", edited(CLIENTS, { sourceRanges: ["10.1.0.0/25", "10.1.0.128/25"] })],
    ["gets a higher priority", edited(CLIENTS, { priority: 900 })],
    ["loses another target", edited({ ...CLIENTS, targetTags: ["controller", "worker"] }, CLIENTS)],
    ["was disabled already", edited({ ...CLIENTS, disabled: true }, { sourceRanges: ["10.1.0.0/25"] })],
    ["is for other VMs", edited({ ...CLIENTS, targetTags: ["worker"] }, { disabled: true })],
    ["is for other ports", edited({ ...CLIENTS, allows: tcp("8080") }, { disabled: true })],
    ["is in another network", edited({ ...CLIENTS, network: "other" }, { disabled: true })],
    ["is retained", { ...deleted, oldState: { ...oldState, retainOnDelete: true } }],
    [
      "is for egress to others",
      edited({ ...EGRESS, destinationRanges: ["10.9.0.0/16"] }, { disabled: true }),
    ],
    ["is for egress, and now applies to all VMs", edited(EGRESS, { targetTags: undefined })],
  ])("is safe if it %s", (_, change) => {
    expect(screen(change)).toMatch(SAFE);
  });
});
