import { Option } from "@commander-js/extra-typings";
import { defineCommand, formatOption, yesOption } from "../command.ts";
import { runInit } from "../init/init.ts";
import { projectId } from "../preflight/project.ts";

export const init = defineCommand({
  name: "init",
  summary: "prepare a Google Cloud project and a stack for the first `pulumi up`",
  description: `Prepares a Google Cloud project and a stack for the first \`pulumi up\`: the APIs, a bucket for the state, a KMS key for its secrets, the stack, its region and zones, Debian 13, and a release of etcd without known defects. The stack is dev unless you give --stack. A stack that you have already created in Pulumi Cloud, or with a passphrase, stays where it is.

A new stack with deletion protection also gets hourly backups, to a bucket in its own project. That bucket is in the multi-region us or eu if the cluster is, and the project has no policy on locations. Otherwise, or if you give the cluster's region as --backup-region, it is in that region. To choose another bucket, give --backup-bucket, --backup-project and --backup-region. To do without backups, set backupBucket to "" in the stack's file.

Such a stack also gets alert policies in Cloud Monitoring, which email the people on call, or you if there are none. To do without alerts, set alerts to false in the stack's file.

With --from, it first writes the new stack's file from another's, without the secrets, the CA and whatever else belongs to that cluster. It needs only that stack's files, and never overwrites a file that names a project.

It checks your tools, billing, permissions, quotas and organisation policies, and lists everything that it finds with its fix. A problem stops it, and a warning does not. Then it shows what is missing, and asks before it creates that. If the checks need an API that is disabled, it first asks to enable it. It creates no VMs, and you can run it again.

With --github, it also uses gh to set up the stack for the workflows, and lets a job log in only once GitHub shows that it is protected. With --dry-run as well, it audits that setup.

Exit code: 0 ready, 1 a check found a problem, 2 it failed or was cancelled.`,
  choosesBackend: true,
  flags(line) {
    for (const option of line.options) {
      if (option.name() === "cluster") option.hideHelp();
      if (option.name() === "stack") option.description = "the stack to create (default: dev)";
    }
    return line
      .requiredOption("--project <id>", "the Google Cloud project", projectId)
      .option("--from <stack>", "start the new stack from this stack's settings")
      .option("--region <region>", "the region (default: the one in the stack's file, or us-west1)")
      .option(
        "--on-call <member>",
        "group:EMAIL or user:EMAIL of the people on call, who get full control of the cluster and its backups; can be repeated, or none",
        (member, earlier: string[] = []) => [...earlier, member],
      )
      .option(
        "--bucket <name>",
        "the bucket for the state (default: PROJECT-pulumi, or PROJECT-pulumi-STACK if another stack has that)",
      )
      .option("--kms-key <name>", "an existing KMS key for the state's secrets: projects/…/cryptoKeys/KEY")
      .option(
        "--os-login",
        "create a service account for OS Login, grant its roles, and set osLoginServiceAccount",
      )
      .option("--backup-bucket <name>", "the bucket to create for backups, instead of the default one")
      .option("--backup-project <id>", "the backup bucket's project, preferably not the cluster's")
      .option("--backup-region <region>", "the backup bucket's region; on its own, only the cluster's")
      .option(
        "--backup-admin <member>",
        "who can read backups and manage their bucket, such as group:oncall@example.com (default: you)",
      )
      .option("--github <repository>", "set up the stack for the workflows of OWNER/REPO on GitHub")
      .option(
        "--reviewer <reviewer>",
        "a USER or ORG/TEAM who can approve the stack's jobs; can be repeated",
        (name, earlier: string[] = []) => [...earlier, name],
      )
      .addOption(
        new Option("--unreviewed", "trust everyone who can push with the stack's keys, as for dev").conflicts(
          "reviewer",
        ),
      )
      .addOption(
        new Option(
          "--safe-only",
          "set the stack up without required reviewers, if you are on the Team plan and init cannot see that",
        ).conflicts("unreviewed"),
      )
      .option("--dry-run", "print the commands instead of running them")
      .option("--force", "go ahead even if a check finds a problem")
      .addOption(formatOption())
      .addOption(yesOption());
  },
  run: (options) => runInit(options),
});
