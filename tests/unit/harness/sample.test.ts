import { Sample } from "../../e2e/harness/sample";

const ITEMS = [..."abcdefghij"];

test("a seed always gives the same cases, and another seed gives others", () => {
  const take = (seed: string) => new Sample(seed).take("faults", ITEMS, 3);
  expect(take("1")).toHaveLength(3);
  expect(take("1")).toEqual(take("1"));
  expect(take("2")).not.toEqual(take("1"));
});

test("consecutive rounds take every case once", () => {
  const taken = [0, 1, 2, 3, 4].flatMap((round) => new Sample("1").take("faults", ITEMS, 2, round));
  expect(taken.sort()).toEqual(ITEMS);
});

test("the whole matrix has every case", () => {
  expect(new Sample("1", true).take("faults", ITEMS, 3)).toEqual(ITEMS);
});
