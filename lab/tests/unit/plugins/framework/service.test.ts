import { setImmediate as nextTurn } from "node:timers/promises";
import * as pb from "@pulumi/pulumi/proto/provider_pb.js";
import { type Context, NO_DIFFERENCE, type PluginDefinition } from "../../../../plugins/framework/plugin.ts";
import { providerService } from "../../../../plugins/framework/service.ts";

const TYPE = "test:index:Thing";

/** A plugin that logs one line at the very end of each operation. */
function loggingPlugin(outcome: string): PluginDefinition {
  const operation = async ({ log }: Context) => {
    log("the last line");
    if (outcome === "failure") throw new Error("the operation failed");
    return {};
  };
  return {
    name: "test",
    version: "1.0.0",
    acceptsSecrets: true,
    resources: [
      {
        type: TYPE,
        diff: () => NO_DIFFERENCE,
        check: async (_news, context) => ({ inputs: await operation(context), failures: [] }),
        create: async (_news, context) => ({ id: "thing", outputs: await operation(context) }),
        update: (_old, _news, context) => operation(context),
        delete: async (_old, context) => void (await operation(context)),
      },
    ],
  };
}

describe.each([
  ["check", new pb.CheckRequest()],
  ["create", new pb.CreateRequest()],
  ["update", new pb.UpdateRequest()],
  ["delete", new pb.DeleteRequest()],
])("%s", (method, request) => {
  test.each(["success", "failure"])("reports %s only after the engine has its log lines", async (outcome) => {
    const received: string[] = [];
    const service = providerService(loggingPlugin(outcome), async (_urn, message) => {
      await nextTurn();
      received.push(message);
    });
    request.setUrn(`urn:pulumi:stack::project::${TYPE}::thing`);

    const call = service[method] as (call: unknown, answer: (error: unknown) => void) => void;
    const error = await new Promise((resolve) => call({ request }, resolve));
    received.push(error ? "failure" : "success");

    expect(received).toEqual(["the last line", outcome]);
  });
});
