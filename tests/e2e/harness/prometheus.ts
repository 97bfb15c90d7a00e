import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { manualBlock } from "../../manual/blocks.ts";
import type { Lab } from "./lab.ts";
import { commandsOf } from "./page.ts";
import type { TextProcess } from "./textProcess.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const ADDRESS = "127.0.0.1:9090";
const LIMIT_MS = 240_000;
/** etcd records the round-trip time to its peers only every 30 s, and a rate needs two records. */
const DATA_LIMIT_MS = 90_000;

/** How long each time unit in the rules lasts here, in ms: an hour takes a minute, and a minute takes a second. */
const LASTS: Readonly<Record<string, number>> = { h: 60_000, m: 1000, s: 1000 / 60 };

/** One series in a query result, with its latest value. */
interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

/** One query of the dashboard, with its panel's title. */
type Panel = readonly [title: string, expression: string];

/** A Prometheus that scrapes a lab's members as docs/operate/monitoring.md describes, with time sped up 60 times. */
export class Prometheus {
  private readonly lab: Lab;
  private readonly dir: string;
  private readonly process: TextProcess;
  private constructor(lab: Lab, dir: string, process: TextProcess) {
    this.lab = lab;
    this.dir = dir;
    this.process = process;
  }

  static async start(lab: Lab): Promise<Prometheus> {
    const dir = join(lab.dir, "prometheus");
    const mixin = execFileSync(join(ROOT, "lab/toolchain/steps/mixin.sh"), ["path"], { encoding: "utf8" });
    mkdirSync(join(dir, "etcd/contrib"), { recursive: true });
    symlinkSync(mixin.trim(), join(dir, "etcd/contrib/mixin"));
    const { metricsTargets } = await lab.outputs();
    writeFileSync(join(dir, "etcd-targets.json"), JSON.stringify([{ targets: metricsTargets }]));
    const build = manualBlock("build-alerts");
    const source = manualBlock("alerts-source");
    writeFileSync(join(dir, "etcd-alerts.jsonnet"), source);
    const [buildAlerts = ""] = commandsOf(build);
    execFileSync("bash", ["-ec", buildAlerts], { env: { ...process.env, HOME: dir } });
    const alerts = join(dir, "etcd-alerts.json");
    writeFileSync(alerts, faster(readFileSync(alerts, "utf8")));
    const config = manualBlock("prometheus-configuration");
    const intervals = "global:\n  scrape_interval: 500ms\n  evaluation_interval: 500ms\n";
    writeFileSync(join(dir, "prometheus.yml"), intervals + config.replaceAll("/etc/prometheus", dir));
    const flags = [`--config.file=${dir}/prometheus.yml`, `--storage.tsdb.path=${dir}/data`];
    const child = lab.inNetwork(["prometheus", ...flags, `--web.listen-address=${ADDRESS}`], {
      all: true,
      reject: false,
    });
    const prometheus = new Prometheus(lab, dir, child);
    await prometheus.until("every member is scraped", async () => {
      const up = await prometheus.query("up == 1").catch(() => []);
      return up.length === (metricsTargets as string[]).length;
    });
    return prometheus;
  }

  async stop(): Promise<void> {
    this.process.kill();
    await this.process;
  }

  async query(expression: string): Promise<readonly Series[]> {
    const { stdout } = await this.lab.inNetwork([
      ...["curl", "-sS", "--get", `http://${ADDRESS}/api/v1/query`],
      ...["--data-urlencode", `query=${expression}`],
    ]);
    const answer = JSON.parse(stdout) as { data?: { result: Series[] }; error?: string };
    if (!answer.data) throw new Error(`${expression}: ${answer.error}`);
    return answer.data.result;
  }

  /** Returns the alerts that are firing now or, with "ever", that have fired since the start. */
  async firing(ever?: "ever"): Promise<string[]> {
    const alerts = 'ALERTS{alertstate="firing"}';
    const found = await this.query(ever ? `last_over_time(${alerts}[1h])` : alerts);
    return [...new Set(found.map(({ metric }) => metric.alertname ?? ""))].sort();
  }

  /** Waits until these alerts fire. */
  fires(...names: string[]): Promise<void> {
    return this.until(`${names.join(", ")} fire`, async () => {
      const firing = await this.firing();
      return names.every((name) => firing.includes(name));
    });
  }

  /** Waits until none of these alerts fires. */
  resolves(...names: string[]): Promise<void> {
    return this.until(`${names.join(", ")} resolve`, async () => {
      const firing = await this.firing();
      return !names.some((name) => firing.includes(name));
    });
  }

  /** Returns the names of all configured alerts. */
  alerts(): string[] {
    const { groups } = JSON.parse(readFileSync(join(this.dir, "etcd-alerts.json"), "utf8")) as {
      groups: { rules: { alert: string }[] }[];
    };
    return groups.flatMap(({ rules }) => rules.map(({ alert }) => alert));
  }

  /** Returns the dashboard's queries. */
  panels(): Panel[] {
    // The Grafana 7 version needs no libraries, and has all the queries of the newer version.
    const json = execFileSync("jsonnet", [
      ...["-J", join(this.dir, "etcd/contrib/mixin"), "-e"],
      '((import "mixin.libsonnet") + { _config+:: { grafana7x: true } }).grafanaDashboards["etcd.json"]',
    ]);
    const { rows } = JSON.parse(String(json)) as {
      rows: { panels: { title: string; targets: { expr: string }[] }[] }[];
    };
    return rows.flatMap(({ panels }) =>
      panels.flatMap(({ title, targets }) =>
        targets.map(
          ({ expr }): Panel => [
            title,
            expr.replaceAll("$cluster", "etcd").replaceAll("$__rate_interval", "1m"),
          ],
        ),
      ),
    );
  }

  /** Waits until each panel has shown data, and returns those that have not in time. */
  async withoutData(panels: readonly Panel[]): Promise<readonly Panel[]> {
    const end = Date.now() + DATA_LIMIT_MS;
    for (let empty = panels; ; await sleep(1000)) {
      const answers = await Promise.all(empty.map(([, expression]) => this.query(expression)));
      empty = empty.filter((_, index) => !answers[index]?.some(({ value }) => value[1] !== "NaN"));
      if (empty.length === 0 || Date.now() > end) return empty;
    }
  }

  private async until(what: string, isSo: () => Promise<boolean>): Promise<void> {
    const end = Date.now() + LIMIT_MS;
    while (!(await isSo())) {
      if (Date.now() > end)
        throw new Error(`not in ${LIMIT_MS / 1000} s: ${what}; firing: ${await this.firing()}`);
      await sleep(300);
    }
  }
}

function faster(rules: string): string {
  return rules
    .replace(
      /\b(\d+)([hms])\b/g,
      (_, count: string, unit: string) => `${Math.round(Number(count) * (LASTS[unit] ?? 0))}ms`,
    )
    .replaceAll("4*60*60", "4*60");
}
