import { setTimeout as sleep } from "node:timers/promises";
import type { FindingId } from "../../../cli/health/catalogue.ts";
import type { StatusReport } from "../../../cli/status/report.ts";
import type { VerifyReport } from "../../../cli/verify/report.ts";
import type { Lab } from "../../e2e/harness/lab.ts";

/** Reads what `status` and `verify` advise, and does it. */
export class Advice {
  private readonly lab: Lab;
  constructor(lab: Lab) {
    this.lab = lab;
  }

  async status(): Promise<StatusReport> {
    return JSON.parse((await this.lab.run("tool", "status", "--format=json")).stdout);
  }

  /** Repeats `status` until it has this finding, because etcd takes a moment to crash. */
  async statusWith(id: FindingId): Promise<StatusReport> {
    for (let attempt = 1; ; attempt++) {
      const report = await this.status();
      if (report.notices.some((notice) => notice.id === id)) return report;
      if (attempt === 20) throw new Error(`status does not report ${id}: ${JSON.stringify(report.notices)}`);
      await sleep(2000);
    }
  }

  async verify(): Promise<VerifyReport> {
    return JSON.parse((await this.lab.run("tool", "verify", "--format=json")).stdout);
  }

  /** Runs the commands with which a fix begins. */
  async follow(fix = ""): Promise<void> {
    const [, commands] = /^Run `([^`]+)`/.exec(fix) ?? [];
    if (!commands) throw new Error(`this fix has no command: ${fix}`);
    for (const command of commands.replaceAll("'", "").split(" && ")) {
      const words = command
        .replace(/^(pulumi up|npx --no etcd-on-gce) ?/, "")
        .split(" ")
        .filter(Boolean);
      await (command.startsWith("pulumi up")
        ? this.lab.mustUp({}, ...words)
        : this.lab.must("tool", ...words));
    }
  }
}
