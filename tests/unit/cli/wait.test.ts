import { retry, Wait } from "../../../cli/wait.ts";
import { FakeClock, systemClock } from "../../fakeClock.ts";
import { capturedOutput, progressLines } from "./commands/fakeControllers.ts";

jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));
capturedOutput();

/** When each attempt begins, in a wait of one minute that never succeeds. */
async function attemptsOf(durationS: number): Promise<number[]> {
  const clock = new FakeClock();
  const wait = new Wait({ limitS: 60, pauseS: 10 }, clock);
  const starts: number[] = [];
  do {
    starts.push(clock.elapsedS);
    clock.elapsedS += durationS;
  } while (await wait.pause("rain"));
  return starts;
}

test.each([
  [0, [0, 10, 20, 30, 40, 50, 60]],
  [20, [0, 30, 60, 90]],
  [600, [0, 610, 1220]],
])(
  "attempts of %i s go on until one has begun a minute after the first failure",
  async (durationS, starts) => {
    expect(await attemptsOf(durationS)).toEqual(starts);
  },
);

test("it says what it is waiting for at once, and again after 30 seconds", async () => {
  await attemptsOf(0);
  expect(progressLines()).toEqual(["Waiting for rain...", "Waiting for rain... (30 s)"]);
});

test("retry throws the last error when the time is up, and any other kind of error at once", async () => {
  const policy = { limitS: 60, pauseS: 30, what: "rain", when: ({ message }: Error) => message !== "fatal" };
  const failWith = (message: () => string) => retry(policy, () => Promise.reject(new Error(message())));
  await expect(failWith(() => "fatal")).rejects.toThrow("fatal");
  expect(systemClock.elapsedS).toBe(0);
  await expect(failWith(() => `dry after ${systemClock.elapsedS} s`)).rejects.toThrow("dry after 60 s");
});
