// main.ts GOOGLE_PROVIDER TLS_PROVIDER: prints the differences in each case as JSON. It must run in a network namespace
// of its own, which tests/soak/providers.test.ts creates.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gcpPlugin } from "../../plugins/gcp/plugin.ts";
import { terraformPlugin } from "../../plugins/terraform/plugin.ts";
import { tlsPlugin } from "../../plugins/tls/plugin.ts";
import { CASES, titleOf } from "./cases.ts";
import { differencesBetween } from "./differences.ts";
import { Side } from "./side.ts";

async function compare(
  gcpBinary: string,
  tlsBinary: string,
  cacheDir: string,
): Promise<Record<string, string[]>> {
  const [gcp, tls] = [gcpPlugin(), tlsPlugin()];
  const standIns = new Side({ gcp, tls });
  const providers = new Side({
    gcp: await terraformPlugin("gcp", gcp.version, { binary: gcpBinary, cacheDir }),
    tls: await terraformPlugin("tls", tls.version, { binary: tlsBinary, cacheDir }),
  });
  const differences: Record<string, string[]> = {};
  try {
    await Promise.all([standIns.start(), providers.start()]);
    for (const one of CASES) {
      differences[titleOf(one)] = await Promise.all([standIns.observe(one), providers.observe(one)]).then(
        ([standIn, provider]) => differencesBetween(standIn, provider),
        ({ message }: Error) => [`the case could not be run: ${message}`],
      );
    }
  } finally {
    await Promise.all([standIns.stop(), providers.stop()]);
  }
  return differences;
}

const [gcpBinary = "", tlsBinary = ""] = process.argv.slice(2);
const cacheDir = mkdtempSync(join(tmpdir(), "comparison-"));
void compare(gcpBinary, tlsBinary, cacheDir)
  .finally(() => rmSync(cacheDir, { recursive: true }))
  // The providers' processes would keep this one alive.
  .then((differences) => process.stdout.write(JSON.stringify(differences), () => process.exit(0)));
