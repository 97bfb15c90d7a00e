import { boot } from "./boot.ts";
import type { Command } from "./command.ts";
import { describePlugins } from "./plugins.ts";
import { deployUnlessBootFails } from "./shared/bootWatch.ts";
import { providerFor } from "./shared/providers.ts";
import { capturePulumi, runPulumi } from "./shared/pulumi.ts";
import { runQuietly } from "./shared/quietRun.ts";
import { pluginKinds } from "./shared/toolchain.ts";

// Suppress the stack's outputs, because their hundred lines of certificates make the result hard to find.
const UP = ["up", "--yes", "--skip-preview", "--suppress-outputs"];

const NEXT_STEPS = `
Look around:
  npm run lab -- etcdctl endpoint health --cluster   run etcdctl on controller-0
  npm run lab -- ssh controller-0                    open a shell there
  npm run lab -- pulumi stack output                 print the stack's outputs

Change a setting, and watch the rolling restart:
  npm run lab -- pulumi config set quotaBackendBytes 4294967296
  npm run lab -- pulumi up --suppress-outputs

\`npm run lab -- help\` lists ways to break the cluster, and \`npm run lab -- down\` removes the lab.`;

const TRY_OFFICIAL_PLUGINS =
  "To try Pulumi's official plugins instead of the stand-ins: npm run lab -- down && ETCD_LAB_PLUGINS=official npm start";

const RETRY_WITH_STAND_INS = `
This run used Pulumi's official plugins, but the lab has only been tested with its own stand-ins for them.
To remove this lab and try again with the stand-ins, run:
  npm run lab -- down && ETCD_LAB_PLUGINS=stand-in npm start`;

/** Starts the simulated cloud and deploys the etcd stack on it. */
export const start: Command = {
  name: "start",
  usage: "[PULUMI UP FLAG…]",
  summary: "start the lab and create a cluster in it",
  async run(flags) {
    const bootedAt = Date.now();
    await boot.run([]);
    for (const plugin of describePlugins()) console.log(`  plugin    ${plugin}`);
    console.log("▸ Deploying the cluster with `pulumi up`");
    const started = Date.now();
    // Someone who passes flags, such as --diff, wants to see what Pulumi prints.
    const isQuiet = flags.length === 0;
    const status = await deployUnlessBootFails(bootedAt, (signal) =>
      isQuiet ? runQuietly(UP, signal) : runPulumi([...UP, ...flags]),
    );
    if (!isQuiet || status !== 0)
      console.log("Pulumi runs inside the lab's network, so you can ignore its warning about sshReach.");
    if (status !== 0) {
      if (pluginKinds().some(({ kind }) => kind === "official")) console.error(RETRY_WITH_STAND_INS);
      return status;
    }
    const seconds = Math.round((Date.now() - started) / 1000);
    const memberList = await capturePulumi(["stack", "output", "memberList"]);
    console.log(`✓ The cluster is deployed (${seconds} s). Its members:\n\n${memberList.trim()}`);
    console.log(NEXT_STEPS);
    if (!providerFor("gcp") && pluginKinds().some(({ kind }) => kind === "stand-in"))
      console.log(TRY_OFFICIAL_PLUGINS);
    return 0;
  },
};
