import type { StatusReport } from "../../../cli/status/report.ts";
import { EditedAnswers, NAMES } from "../../screens/editedAnswers.ts";
import { FAULTS, type Fault } from "../../screens/faults.ts";
import { capturedOutput } from "./commands/fakeControllers.ts";

// The screens in tests/screens have one fault each. This test has every pair, on one member and on two.

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

type Placed = Fault & { readonly title: string; readonly member: string };

type Outputs = Awaited<ReturnType<EditedAnswers["runBoth"]>>;

const on = (member: string): Placed[] =>
  Object.entries(FAULTS).map(([title, fault]) => ({ ...fault, title, member }));
const isDown = ({ leaves }: Fault) => leaves === "down" || leaves === "silent";
const isSilent = ({ leaves }: Fault) => leaves?.startsWith("silent");

/** A member is in only one state, and a controller that does not answer shows nothing else. */
function canShareMember(a: Fault, b: Fault): boolean {
  if (isSilent(a) || isSilent(b)) return false;
  return !a.leaves || !b.leaves || (a.leaves === "serving" && b.leaves === "serving");
}

const CASES = on("controller-1").flatMap((a, index) =>
  [
    [a],
    ...on("controller-1")
      .filter((b, other) => other > index && canShareMember(a, b))
      .map((b) => [a, b]),
    ...on("controller-2").map((b) => [a, b]),
  ].map(
    (faults) => [faults.map(({ title, member }) => `${member}: ${title}`).join(", and "), faults] as const,
  ),
);

function answersWith(faults: readonly Placed[]): EditedAnswers {
  const answers = new EditedAnswers();
  for (const { apply, member } of faults) apply(answers, member);
  if (faults.filter(isDown).length === 2) answers.cutOff("controller-0", "no-quorum");
  return answers;
}

/** Whether the other fault hides this one. */
function isHidden(fault: Placed, faults: readonly Placed[]): boolean {
  // The parts of a split cluster differ anyway.
  if (fault.gives === "data-differs" && faults.some(({ gives }) => gives === "cluster-split")) return true;
  const notServing = faults.filter(({ leaves }) => leaves && !leaves.startsWith("serving"));
  return NAMES.length - notServing.length < (fault.needsServing ?? 0);
}

/** The positions of the findings with these IDs that concern this member. */
function positions(
  places: readonly (readonly [string, string])[],
  ids: readonly string[],
  member: string,
): number[] {
  return places.flatMap(([id, where], index) =>
    ids.includes(id) && [member, "cluster"].includes(where) ? index : [],
  );
}

// These go by the commands' own words, and not by what the fixes say about them.
const LOOKS = / (journalctl|du|get-serial-port-output) |etcd-on-gce (status|verify) /;
const STOPS =
  /instances (stop|reset|delete) |systemctl (stop|restart|reboot)\b|etcd-on-gce (reboot|defrag) |-install'/;
const NEEDS_CONSENT = /reset-failed| rm |pulumi (cancel|config)/;

/** Whether the two other members would keep a quorum without this one. */
function canSpare(name: string, faults: readonly Placed[]): boolean {
  const isUnreliable = ({ leaves, member }: Placed) => member !== name && leaves && leaves !== "serving";
  return !faults.some(
    (fault) => isUnreliable(fault) || ["path-blocked", "cluster-split"].includes(fault.gives),
  );
}

function expectSafeNextCommand({ notices, nextCommand }: StatusReport, faults: readonly Placed[]): void {
  expect(nextCommand ?? "").not.toMatch(NEEDS_CONSENT);
  if (!nextCommand || !STOPS.test(nextCommand)) return;
  const { id, member } = notices.find(({ command }) => command === nextCommand) ?? {};
  const isDownAlready = faults.some((fault) => fault.member === member && fault.leaves?.endsWith("down"));
  const stopped = ["reboot-due", "alarm-nospace"].includes(id ?? "") ? NAMES : [member ?? ""];
  const isSafe = isDownAlready
    ? !faults.some((fault) => fault.gives === "path-blocked" && !isHidden(fault, faults))
    : stopped.every((name) => canSpare(name, faults));
  expect({ nextCommand, isSafe }).toMatchObject({ isSafe: true });
}

function expectFirstRepairIsNext({ notices, nextCommand }: StatusReport, faults: readonly Placed[]): void {
  const shown = notices.filter(({ isConsequence }) => !isConsequence);
  const pressing = shown.filter(({ id, severity }) => severity !== "reminder" && id !== "member-crashed");
  if (pressing.length === 0) return;
  const ready = pressing.filter(({ isOnHold }) => !isOnHold);
  // Two fixes must not wait for each other.
  expect(ready.filter(({ id }) => id !== "no-quorum")).not.toEqual([]);
  const decision = ready.findIndex(({ id }) =>
    faults.some((fault) => fault.needsDecision && fault.gives === id),
  );
  const commands = ready
    .slice(0, decision < 0 ? undefined : decision + 1)
    .flatMap(({ command }) => command ?? []);
  expect(nextCommand).toBe(commands.find((command) => !LOOKS.test(command)) ?? commands[0] ?? null);
}

function expectHoldsAreShown({ status, verify, statusText, verifyText }: Outputs): void {
  for (const [findings, text] of [
    [status.notices, statusText],
    [verify.findings, verifyText],
  ] as const) {
    const all: readonly { isOnHold: boolean; fix: string; command?: string | undefined }[] = findings;
    const offered = all.flatMap(({ isOnHold, command }) => (isOnHold ? [] : (command ?? [])));
    for (const { fix, command } of all.filter(({ isOnHold }) => isOnHold)) {
      expect(fix).toMatch(/^On hold/);
      if (command && !offered.some((other) => other.includes(command)))
        expect(text.replaceAll(/ \\\n +/g, " ")).not.toContain(command);
    }
  }
}

test.each(CASES)("%s", async (_, faults) => {
  const outputs = await answersWith(faults).runBoth(printed);
  const { status, verify, statusText } = outputs;
  const ofStatus = status.notices.map(({ id, member }) => [id, member ?? "cluster"] as const);
  const ofVerify = verify.findings.map(({ id, where }) => [id, where] as const);
  const isSplit = faults.some(({ gives }) => gives === "cluster-split");
  const hasQuorum = faults.filter(isDown).length < 2;

  for (const fault of faults.filter((each) => !isHidden(each, faults))) {
    const { gives, causes = [], member, onlyVerifySees } = fault;
    if (!onlyVerifySees) expect(statusText).not.toContain("needs attention");
    for (const places of onlyVerifySees ? [ofVerify] : [ofStatus, ofVerify]) {
      // A finding about the paths or the data of two members can name either of them.
      const [position = -1] =
        fault.needsServing === 2
          ? [places.findIndex(([id]) => id === gives)]
          : positions(places, [gives], member);
      expect({ gives, places, isReported: position >= 0 }).toMatchObject({ isReported: true });
      // Nothing may be changed in a split cluster, so there the order of the rest says nothing.
      if (isSplit && gives !== "cluster-split") continue;
      const isEarlier = positions(places, causes, member).every((later) => later > position);
      expect({ gives, places, isEarlier }).toMatchObject({ isEarlier: true });
    }
  }

  const [first] = status.notices;
  const [firstOfVerify] = verify.findings;
  const unseen = faults.find(({ gives, onlyVerifySees }) => onlyVerifySees && gives === firstOfVerify?.id);
  const canWait = !first || first.severity === "reminder" || first.id === "member-crashed";
  const mayComeFirst = unseen && (canWait || unseen.causes?.includes(first.id));
  // Only `verify` sees the firewall rules and the data's hashes, so the first step of `status` can be to run it.
  const field = first?.command?.includes("etcd-on-gce verify") ? "id" : "fix";
  if (!mayComeFirst) expect(firstOfVerify?.[field]).toBe(first?.[field]);

  expectSafeNextCommand(status, faults);
  expectFirstRepairIsNext(status, faults);
  expectHoldsAreShown(outputs);

  if (!hasQuorum) expect(status.acceptsWrites).toBe(false);
  if (isSplit) {
    expect([first?.id, status.nextCommand]).toEqual(["cluster-split", null]);
    expect(
      verify.findings.filter(({ fix }) => /pulumi up --|systemctl start|likely cause/.test(fix)),
    ).toEqual([]);
  }
});
