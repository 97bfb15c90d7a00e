import { plainProps } from "../../../policy/plainProps.ts";

/** Imitates an object from the policy SDK, which throws when an unknown property is read. */
function withUnknown(known: Record<string, unknown>, unknown: string): Record<string, unknown> {
  return Object.defineProperty({ ...known }, unknown, {
    enumerable: true,
    get: () => {
      throw new Error(`string value at .${unknown} can't be known during preview`);
    },
  });
}

test("properties become plain values, with a placeholder for unknown ones", () => {
  const props = withUnknown({ ports: ["22"], connection: withUnknown({ port: 22 }, "host") }, "selfLink");
  expect(plainProps(props)).toEqual({
    ports: ["22"],
    connection: { port: 22, host: "(known after up)" },
    selfLink: "(known after up)",
  });
});
