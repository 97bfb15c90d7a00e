import { Option } from "@commander-js/extra-typings";
import { defineCommand, formatOption, localPath, yesOption } from "../command.ts";
import { projectId } from "../preflight/project.ts";
import { runCleanUp, runSelftest } from "../selftest/selftest.ts";

export const selftest = defineCommand({
  name: "selftest",
  summary: "test the product on a throwaway cluster in your project",
  description: `Creates a throwaway cluster with random names and local state, and tests it while a writer runs: status, verify, backup, a minor upgrade, another machine type, a deleted VM and a restore. Then it deletes everything that it created, even after a failure or Ctrl-C, and prints a Markdown report without your project's ID.

It says what it will create and asks first. It uses none of your stacks, and keeps its files in a new folder, etcd-selftest-PREFIX.

Exit code: 0 passed, 1 a step failed, 2 not started, 3 the clean-up did not finish, 130 interrupted.`,
  choosesBackend: true,
  flags(line) {
    for (const option of line.options) if (["stack", "cluster"].includes(option.name())) option.hideHelp();
    return line
      .option("--project <id>", "the Google Cloud project", projectId)
      .option("--region <region>", "the region (default: us-west1)")
      .option("--settings <file>", "a stack file to take settings from, such as Pulumi.dev.yaml", localPath)
      .option(
        "--upgrade-to <version>",
        "the etcd release to upgrade to (default: the release in --settings if that is a 3.6 release, or else the next minor version)",
      )
      .option("--upgrade-sha256 <sum>", "that release's checksum, if it is unknown or your own build")
      .option("--resize-to <type>", "the machine type to change to (default: e2-standard-2)")
      .option("--force", "start even if a check finds a problem")
      .addOption(
        new Option("--clean-up <folder>", "only finish the clean-up of an earlier run")
          .argParser(localPath)
          .conflicts("project"),
      )
      .addOption(formatOption())
      .addOption(yesOption());
  },
  run(options) {
    const { project, cleanUp, stack, cluster } = options;
    if (stack !== undefined || cluster !== undefined)
      throw new Error(
        "the selftest creates its own stack; to use a stack's settings, give --settings Pulumi.STACK.yaml",
      );
    if (cleanUp !== undefined) return runCleanUp(cleanUp, options);
    if (project === undefined)
      throw new Error("--project is missing; `gcloud projects list` shows your projects' IDs");
    return runSelftest({ ...options, project });
  },
});
