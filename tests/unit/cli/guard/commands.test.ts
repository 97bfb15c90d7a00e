import type { PreviewStep } from "../../../../cli/guard/preview.ts";
import { renderPhase, withTimeLimit } from "../../../../core/controller/phases.ts";
import { type Inputs, refusedIn, step } from "./steps.ts";

const CONVERGE = renderPhase("converge", {
  name: "controller-1",
  version: "3.5.33",
  members: "controller-0=https://10.240.0.10:2380,controller-1=https://10.240.0.11:2380",
  config: "it's $(quoted)",
  pki: "2",
  instance: "3",
  vm: "4",
} as Parameters<typeof renderPhase<"converge">>[1]);

const converge = (inputs: Inputs) =>
  step("update", "command", "member-1-converge", { old: { create: CONVERGE }, new: inputs });

test.each<[string, PreviewStep]>([
  ["converge", converge({ create: CONVERGE, update: CONVERGE, connection: "[secret]" })],
  ["one that only up will know", converge({ create: "04da6b54-80e4-46f7-96ec-b56ff0331ba9" })],
  [
    "install",
    step("create", "command", "member-1-install", { new: { create: withTimeLimit("install", "bash -s") } }),
  ],
  [
    "a bootstrap that keeps the unused create of format f9972ad",
    step("update", "command", "member-0-bootstrap", {
      old: { create: "old.sh" },
      new: { create: "old.sh", update: CONVERGE },
    }),
  ],
  [
    "the deletion of the wait on the bastion, which a state of 0.13.0 has",
    step("delete", "command", "member-0-reach", { old: { create: "bash -s -- --name controller-0" } }),
  ],
  ["one that goes", step("delete", "command", "debug", { old: { create: "id" } })],
])("a phase is not an unknown command: %s", (_, change) => {
  expect(refusedIn(change)).toEqual([]);
});

test.each<[string, PreviewStep]>([
  ["a new one on a node", step("create", "command", "evil", { new: { create: "rm -rf /mnt/disks/etcd" } })],
  ["a new one where Pulumi runs", step("create", "local", "evil", { new: { create: "id" } })],
  ["one with a word for its end", step("delete", "command", "evil", { old: { delete: "id" } })],
  ["a phase with another program", converge({ create: "rm -rf /mnt/disks/etcd" })],
  ["a phase with more behind it", converge({ create: `${CONVERGE}; id` })],
  ["a phase with more before it", converge({ create: `id; ${CONVERGE}` })],
  ["a phase with a word that a shell reads", converge({ create: CONVERGE.replace(" converge ", " $(id) ") })],
  ["a phase with another update", converge({ create: CONVERGE, update: "id" })],
  ["a phase that hides its text", converge({ create: "[secret]" })],
  ["a phase with a word for its end", converge({ create: CONVERGE, delete: "id" })],
  ["a phase with variables", converge({ create: CONVERGE, environment: { LD_PRELOAD: "x" } })],
  [
    "install by another shell",
    step("update", "command", "member-1-install", { new: { create: "sh -c id" } }),
  ],
])("refused: %s", (_, change) => {
  expect(refusedIn(change)).toEqual([
    expect.stringMatching(/^unknown-command:(evil|member-\d-\w+)@[0-9a-f]{8}$/),
  ]);
});

test("an override stops matching when the command changes", () => {
  const subject = (create: string, stdin: string) =>
    refusedIn(step("create", "command", "debug", { new: { create, stdin, triggers: ["1"] } }))[0];
  const subjects = [subject("id", "a"), subject("id", "b"), subject("reboot", "a")];
  expect(new Set(subjects).size).toBe(3);
  // People copy the subject into a pull request, so it must be the same in every run.
  expect(subjects[0]).toBe("unknown-command:debug@49b08092");
});
