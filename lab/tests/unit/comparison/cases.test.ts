import type { Fields } from "../../../plugins/gcp/fields.ts";
import { kindsOf } from "../../../plugins/gcp/kinds.ts";
import { gcpPlugin } from "../../../plugins/gcp/plugin.ts";
import { TOKENS } from "../../../plugins/terraform/tokens.ts";
import { KINDS, tlsPlugin } from "../../../plugins/tls/plugin.ts";
import { CASES, titleOf } from "../../comparison/cases.ts";
import { HARMLESS } from "../../comparison/harmless.ts";
import { RESOURCES } from "../../comparison/resources.ts";

// The stand-ins reject whatever they do not have, so cases for all that they have cover all that the program uses.

function settablePaths(fields: Fields): string[] {
  return Object.entries(fields).flatMap(([name, field]) => {
    if (field.onlyByHand) return [];
    return field.fields ? settablePaths(field.fields).map((inner) => `${name}.${inner}`) : [name];
  });
}

const PROPERTIES = [
  ...Object.entries(kindsOf(gcpPlugin().version)).map(
    ([type, { fields }]) => [type, settablePaths(fields)] as const,
  ),
  ...KINDS.map(({ type, properties }) => [type, properties] as const),
];

test.each(PROPERTIES)(
  "the comparison changes every property that the stand-in for %s accepts",
  (type, properties) => {
    const changed = CASES.flatMap((one) =>
      "resource" in one && RESOURCES[one.resource].type === type
        ? Object.entries(one.inputs ?? {}).flatMap(([path, value]) =>
            titleOf(one).includes("(unknown)") || value === undefined ? [] : path,
          )
        : [],
    ).map((path) => `${path.replace(/\.\d+/g, "")}.`);
    expect(properties.filter((property) => !changed.some((path) => path.startsWith(`${property}.`)))).toEqual(
      [],
    );
  },
);

test.each([gcpPlugin(), tlsPlugin()])(
  "the $name provider serves the same types and lookups as the stand-in",
  (plugin) => {
    const { resources, lookUps } = TOKENS[plugin.name as keyof typeof TOKENS];
    expect(Object.keys(resources).sort()).toEqual(plugin.resources.map(({ type }) => type).sort());
    expect(Object.keys(lookUps).sort()).toEqual((plugin.functions ?? []).map(({ token }) => token).sort());
    expect(CASES.flatMap((one) => ("lookUp" in one ? one.lookUp : []))).toEqual(
      expect.arrayContaining(Object.keys(lookUps)),
    );
  },
);

test("every case has a title of its own, and every harmless difference has its case", () => {
  const titles = CASES.map(titleOf);
  expect(titles.filter((title, index) => titles.indexOf(title) !== index)).toEqual([]);
  expect(titles).toEqual(expect.arrayContaining(Object.keys(HARMLESS)));
});
