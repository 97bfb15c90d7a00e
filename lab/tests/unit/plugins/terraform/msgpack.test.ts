import * as fc from "fast-check";
import { UNKNOWN, type Value } from "../../../../plugins/framework/index.ts";
import { pack, unpack } from "../../../../plugins/terraform/msgpack.ts";

test.each<[string, Value]>([
  ["7f", 127],
  ["ff", -1],
  ["d0 80", -128],
  ["cd 01 00", 256],
  ["cb 3f e0 00 00 00 00 00 00", 0.5],
  ["c2", false],
  ["d9 02 c3 a9", "é"],
  ["82 a1 61 92 c0 c3 a1 62 d4 00 00", { a: [null, true], b: UNKNOWN }],
  // An unknown value that is known not to be null.
  ["92 c7 03 0c 81 01 c2 01", [UNKNOWN, 1]],
])("decodes %s", (hex, value) => {
  expect(unpack(Buffer.from(hex.replaceAll(" ", ""), "hex"))).toEqual(value);
});

test("decodes what it has encoded", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (json) => {
      const value = [JSON.parse(JSON.stringify(json)), UNKNOWN] as Value;
      expect(unpack(pack(value))).toEqual(value);
    }),
  );
});
