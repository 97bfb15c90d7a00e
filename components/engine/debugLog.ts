import { createRequire } from "node:module";
import { dirname } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import { SUPPORTED_PULUMI_PACKAGES } from "../../core/pulumiPackages.ts";

// The SDK logs each of the engine's responses with its secrets in plaintext, and `--debug` and `--event-log` show those
// messages. Version 3.279 no longer does, but older ones are supported. Importing this module removes the values. That cannot
// wait for a constructor, because a program may create or read a key first, and pass it to the cluster later.

const require = createRequire(import.meta.url);

const RESPONSE = /^([\w ]+ RPC finished: .*?), resp: .*/s;
/** The SDK also logs the arguments of every function call, in a message that lacks its beginning. */
const ARGUMENTS = /^, obj=/;

/** A provider's package may load its own copy of the SDK. */
const sdkPaths = Object.keys(SUPPORTED_PULUMI_PACKAGES).map((name) =>
  require.resolve("@pulumi/pulumi", { paths: [dirname(require.resolve(`${name}/package.json`))] }),
);

for (const path of new Set(sdkPaths)) {
  const log: { debug: typeof pulumi.log.debug } = require(path).log;
  const { debug } = log;
  log.debug = (message, ...rest) =>
    ARGUMENTS.test(message) ? Promise.resolve() : debug(String(message).replace(RESPONSE, "$1"), ...rest);
}
