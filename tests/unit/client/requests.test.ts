import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { z } from "zod";
import { checksWhere } from "../../../cli/verify/checkTable.ts";
import type { Identity } from "../../../client/controller.ts";
import { Failure, REQUESTS } from "../../../client/requests.ts";
import { needs } from "../../needs.ts";

const IDENTITY = { name: z.string(), version: z.string(), members: z.string() } satisfies Record<
  keyof Identity,
  unknown
>;

function mapValues<T>(record: Record<string, T>, change: (value: T) => unknown) {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, change(value)]));
}

/** Describes a schema in the same form as tests/python/describe_requests.py describes a Python type. */
function typeOf(schema: unknown): unknown {
  if (schema instanceof z.ZodOptional) return typeOf(schema.unwrap());
  if (schema instanceof z.ZodPipe) return typeOf(schema.in);
  if (schema instanceof z.ZodNullable) return { nullable: typeOf(schema.unwrap()) };
  if (schema instanceof z.ZodEnum) return { oneOf: [...schema.options].sort() };
  if (schema instanceof z.ZodArray) return { listOf: typeOf(schema.element) };
  if (schema instanceof z.ZodRecord) return { mapOf: typeOf(schema.valueType) };
  if (schema instanceof z.ZodTuple) return schema.def.items.map(typeOf);
  if (schema instanceof z.ZodObject) return mapValues(schema.shape, typeOf);
  return (schema as z.ZodType).type;
}

needs("Linux", "python3").test(
  "the client and the controllers have the same requests, with the same fields and types",
  () => {
    const script = join(import.meta.dirname, "../../python/describe_requests.py");
    expect(JSON.parse(execFileSync("python3", ["-B", script], { encoding: "utf8" }))).toEqual({
      requests: mapValues(REQUESTS, ({ input, answer }) => ({
        input: mapValues({ ...IDENTITY, ...input.shape }, typeOf),
        answer: typeOf(answer),
      })),
      failure: typeOf(Failure),
    });
  },
);

needs("Linux", "python3").test(
  "each check that a controller makes has its row in the table of `verify`",
  () => {
    const script = "import json; from requests.check import CHECKS; print(json.dumps(list(CHECKS)))";
    const options = { cwd: join(import.meta.dirname, "../../../remote"), encoding: "utf8" } as const;
    const names = JSON.parse(execFileSync("python3", ["-B", "-c", script], options));
    expect(names).toEqual(checksWhere(({ by }) => by === "node"));
  },
);
