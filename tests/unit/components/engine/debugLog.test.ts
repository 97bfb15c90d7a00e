import type * as Pulumi from "@pulumi/pulumi";

const SECRET = "the-private-key";

/** Imports one of the package's modules into a new program, and returns what the real SDK then logs for `--debug`. */
async function debugLogWith(module: string): Promise<string> {
  jest.resetModules();
  const pulumi: typeof Pulumi = require("@pulumi/pulumi");
  const debug = jest.spyOn(pulumi.log, "debug").mockResolvedValue();
  require(`../../../../components/${module}`);
  await pulumi.runtime.setMocks({
    newResource: () => ({ id: "id", state: { key: SECRET } }),
    call: () => ({ key: SECRET }),
  });
  class Key extends pulumi.CustomResource {}
  const resources = [
    new Key("test:index:Key", "created"),
    new Key("test:index:Key", "read", {}, { id: "id" }),
  ];
  await Promise.all(resources.map(({ urn }) => new Promise((resolve) => urn.apply(resolve))));
  await pulumi.runtime.invoke("test:index:getPublicKey", { key: SECRET });
  // The SDK has not logged values since 3.279, so these are two messages in the form that older versions use.
  await pulumi.log.debug(`RegisterResource RPC finished: resource:older; err: null, resp: ${SECRET}`);
  await pulumi.log.debug(`, obj={"key":"${SECRET}"}`);
  await pulumi.log.debug("the program's own message, resp: kept");
  return debug.mock.calls.map(([message]) => message).join("\n");
}

test.each(["etcdCluster", "etcdStack"])(
  "with %s, the debug log names each call without its values",
  async (module) => {
    const log = await debugLogWith(module);
    expect(log).not.toContain(SECRET);
    expect(log).toMatch(/^RegisterResource RPC finished: resource:created.*; err: null$/m);
    expect(log).toMatch(/^ReadResource RPC finished: resource:read/m);
    expect(log).toMatch(/^Invoke RPC finished: tok=test:index:getPublicKey/m);
    expect(log).toContain("the program's own message, resp: kept");
  },
);
