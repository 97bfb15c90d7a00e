import { warningsIn } from "../../../../core/controller/warnings.ts";

const line = (time: string, text: string) =>
  `etcd-node: controller-0: converge: WARNING at ${time}: ${text}\n`;

test("a warning from the second in which the run began is shown, and an earlier one is not", () => {
  const stderr = line("2026-01-31T11:59:59Z", "old") + line("2026-01-31T12:00:00Z", "new");
  expect(warningsIn(stderr, new Date("2026-01-31T12:00:00.900Z"))).toEqual(["controller-0: new"]);
});

test("a controller cannot send escape sequences to the terminal", () => {
  expect(warningsIn(line("2026-01-31T12:00:00Z", "a\x1b[2Jb"), new Date(0))).toEqual([
    "controller-0: a?[2Jb",
  ]);
});
