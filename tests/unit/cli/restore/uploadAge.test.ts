import { capturedOutput } from "../commands/fakeControllers.ts";
import { World } from "./world.ts";

// The time in an upload's URL says when the data was copied. A survivor may have been down for days by then.

const printed = capturedOutput();
const STOPPED = { state: "stopped" } as const;
const MAY_BE_OLDER = /Every write that is not in .* will be lost.*its data may be older/;

describe.each([
  ["a file", "gs://bucket/imported/0123456789abcdef/20260131T123000Z-file-3.5.33.db"],
  ["a survivor's data", "gs://bucket/survivors/20260131T123000Z-controller-0-3.5.33.db"],
])("the upload of %s", (_, uploaded) => {
  let world: World;
  beforeEach(() => {
    world = new World({});
    world.objects.push(uploaded);
  });

  test("is restored by its URL without a promise that only later writes are lost", async () => {
    await world.restore(uploaded);
    expect(printed()).toMatch(MAY_BE_OLDER);
    expect(printed()).not.toContain("Every write since");
  });

  test("is still recognised after --again has copied it", async () => {
    await world.restore(uploaded);
    const before = printed().length;
    await world.restore(uploaded, { again: true });
    expect(world.last).toContain("/restored-again/");
    expect(printed().slice(before)).toMatch(MAY_BE_OLDER);
  });

  test("has no exact time in a dry run", async () => {
    await world.dryRun(uploaded);
    expect(printed()).toMatch(/^Time: +2026-01-31 12:30:00 UTC \(.*\) or earlier$/m);
  });
});

test("a dry run does not say that a survivor's data is current", async () => {
  await new World(STOPPED, STOPPED, STOPPED).dryRun("controller-0");
  expect(printed()).toMatch(/^Time: .* or earlier$/m);
});
