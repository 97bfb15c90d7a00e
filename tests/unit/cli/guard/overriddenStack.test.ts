import { overridesFor } from "../../../../cli/guard/overrides.ts";

const OVERRIDE = "data-disk-replaced:controller-1";

test.each([
  ["prod", "prod-eu"],
  ["prod-eu", "prod"],
  ["prod", "preprod"],
  ["Prod", "prod"],
  ["prod.eu", "prod-eu"],
  ["*", "prod"],
])("an override for the stack %s does not apply to %s", (named, stack) => {
  expect(overridesFor(stack, [`${named} ${OVERRIDE}`])).toEqual([]);
});

test("each stack gets its own overrides, and those that name no stack", () => {
  const inBody = ["prod a:b", "prod-eu \t c:d", "e:f"];
  expect(overridesFor("prod", inBody)).toEqual(["a:b", "e:f"]);
  expect(overridesFor("prod-eu", inBody)).toEqual(["c:d", "e:f"]);
});

test("an override with a word after it is not mistaken for one of another stack", () => {
  expect(overridesFor("prod", [`${OVERRIDE} please`])).toEqual([`${OVERRIDE} please`]);
});
