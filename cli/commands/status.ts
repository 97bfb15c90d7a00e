import { configFileOption, defineCommand, formatOption, withRouteOptions } from "../command.ts";
import { configuredBackup } from "../health/configuredBackup.ts";
import { gatherEvidence, googleFor } from "../health/gatherEvidence.ts";
import { controllersIn } from "../members/stackController.ts";
import { requireControllers } from "../members/survey.ts";
import { openAndAnnounce } from "../stack/index.ts";
import { renderStatus } from "../status/render.ts";
import { statusReport } from "../status/report.ts";
import { printReport, withProgress } from "../terminal.ts";

export const status = defineCommand({
  name: "status",
  summary: "show whether the cluster accepts writes, each member's health, and what to do next",
  description: `Shows whether the cluster accepts writes, each member's health, what needs attention, and the next command to run. For a controller that does not answer, it asks Google Cloud whether the VM and the data disk exist. A "?" means that a value could not be read. Changes nothing, and works while members are down.

Exit code: 0 if all members are healthy and reach each other, none stays behind, and the cluster accepts writes, 1 if not, 2 if the stack could not be read.`,
  flags: (line) =>
    withRouteOptions(line)
      .addOption(formatOption())
      .addOption(configFileOption())
      .option(
        "--wide",
        "also show each member's zone, version, space in use, last backup and certificate expiry",
      ),
  async run(options) {
    const state = openAndAnnounce(options);
    const controllers = requireControllers(controllersIn(state, options));
    const evidence = await withProgress(
      "Asking the controllers",
      gatherEvidence(options, state, controllers, googleFor(state), configuredBackup(options)),
    );
    const report = statusReport(evidence);
    printReport(options.format, report, () => renderStatus(report, evidence.now, options));
    return report.isHealthy ? 0 : 1;
  },
});
