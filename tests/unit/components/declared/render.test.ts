import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";
import { render } from "./render.ts";

const secret = (value: unknown) => ({
  [pulumi.runtime.specialSigKey]: pulumi.runtime.specialSecretSig,
  value,
});

test.each<[string, unknown, unknown, unknown]>([
  ["a value that is added", undefined, false, false],
  ["a value that is removed", 0, undefined, "<absent>"],
  ["an empty map that is added", undefined, {}, {}],
  ["a number that becomes a string", 1, "1", "1"],
  ["a value that becomes secret", "key", secret("key"), { "<secret>": "key" }],
  ["a value that is no longer secret", secret("key"), "key", "key"],
  ["another order in a list", [1, 2], [2, 1], [2, 1]],
  ["a line that is changed", "a\nb\nc", "a\nx\nc", "<line 2> x\n"],
  ["a line that is removed", "a\nb\nc", "a\nb", "a\nb"],
])("the difference between two stacks shows %s, and nothing else", (_, before, after, shown) => {
  const text = render({ input: after, same: { a: 1, b: 2 } }, { input: before, same: { b: 2, a: 1 } });
  expect(parse(text)).toEqual({ input: shown });
});
