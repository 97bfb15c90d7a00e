import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import {
  type Context,
  type DiffKind,
  encode,
  NO_DIFFERENCE,
  type PropertyMap,
  plain,
  type ResourceHandler,
  UNKNOWN,
} from "../framework/index.ts";
import { asSecret, type Connection, completed, unknownIn } from "./connection.ts";
import { execute } from "./run.ts";

interface Inputs {
  readonly connection: Connection;
  readonly create?: string;
  readonly update?: string;
  readonly delete?: string;
  readonly stdin?: string;
  /** Which output streams are logged. The default is both. */
  readonly logging?: string;
}

/** addPreviousOutputInEnv is accepted and ignored: it uses environment variables, which the hosts' sshd rejects. */
const KNOWN = ["connection", "create", "update", "delete", "stdin", "logging", "addPreviousOutputInEnv"];

/** The remote Command resource, with the properties that this program uses. */
export const remoteCommand: ResourceHandler = {
  type: "command:remote:Command",
  check(news) {
    const inputs = Object.fromEntries(Object.entries(news).filter(([, value]) => value !== null));
    const unknown = Object.keys(inputs).filter((name) => !KNOWN.includes(name));
    const failures = [...unknown, ...unknownIn(inputs.connection)].map(
      (name) => `the lab does not support ${name} of command:remote:Command; add it to lab/plugins/command`,
    );
    return { inputs: { ...inputs, connection: asSecret(completed(inputs.connection)) }, failures };
  },

  /** A secret is compared as a whole, and becoming secret counts as a change. No change causes a replacement. */
  diff({ inputs: olds }, news) {
    const diffs = KNOWN.filter((name) => !isDeepStrictEqual(encode(olds[name]), encode(news[name])));
    const kindOf = (name: string): DiffKind =>
      olds[name] === undefined ? "ADD" : news[name] === undefined ? "DELETE" : "UPDATE";
    return {
      ...NO_DIFFERENCE,
      diffs,
      detailed: Object.fromEntries(diffs.map((name) => [name, kindOf(name)])),
    };
  },

  async create(news, context) {
    const id = `${context.urn.split("::").pop()}${randomBytes(4).toString("hex")}`;
    return { id, outputs: await run(news, plain<Inputs>(news).create, {}, context) };
  },

  update(old, news, context) {
    const { update, create } = plain<Inputs>(news);
    return run(news, update ?? create, old.outputs, context);
  },

  async delete({ outputs }, context) {
    await run(outputs, plain<Inputs>(outputs).delete, outputs, context);
  },
};

async function run(
  inputs: PropertyMap,
  command: string | undefined,
  last: PropertyMap,
  context: Context,
): Promise<PropertyMap> {
  if (context.preview) return { ...inputs, stdout: UNKNOWN, stderr: UNKNOWN };
  if (command === undefined) return { ...inputs, stdout: last.stdout ?? "", stderr: last.stderr ?? "" };
  const { connection, stdin, logging = "stdoutAndStderr" } = plain<Inputs>(inputs);
  const logs = (stream: string) => logging === stream || logging === "stdoutAndStderr";
  const printed = await execute({
    connection,
    command,
    stdin,
    logged: { stdout: logs("stdout"), stderr: logs("stderr") },
    ...context,
  });
  return { ...inputs, ...printed };
}
