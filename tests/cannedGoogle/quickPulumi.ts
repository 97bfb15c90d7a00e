import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse, stringify } from "yaml";
import {
  clusterLabels,
  MEMBERS_METRIC,
  OK_METRIC,
  RESOURCE_TYPE,
  reportsOption,
} from "../../core/alerts/reports.ts";
import { type PhaseValues, renderPhase } from "../../core/controller/phases.ts";
import { backupName } from "../../core/etcd/backup.ts";
import { prefixed } from "../../core/etcd/topology.ts";
import { defaultSettings } from "../../core/settings/index.ts";
import { accountName, type Json, Refusal } from "./cloud.ts";
import type { CannedGoogle } from "./google.ts";
import type { Invocation } from "./programs.ts";

export const PULUMI_CLOUD = "https://api.pulumi.com";

/** The Pulumi commands of a first run. They need the same access to the state bucket and the key as the real ones. */
export class QuickPulumi {
  private readonly google: CannedGoogle;
  /** The backend of `pulumi login`. */
  login: string | undefined;
  private reports = 0;
  readonly stacks: { backend: string; name: string; resourceCount: number; deployed?: Json }[] = [];

  /** The settings that a program passes in its code, with the keys of a stack file. */
  programArguments: Json = {};

  constructor(google: CannedGoogle) {
    this.google = google;
  }

  run({ args, env, cwd }: Invocation): string {
    if (args[0] === "version") return "v3.259.0\n";
    const backend = env.PULUMI_BACKEND_URL || this.login;
    if (!backend)
      throw new Error("error: PULUMI_ACCESS_TOKEN must be set for login during non-interactive CLI sessions");
    const api = (request: string, body?: Json) =>
      this.google.call(env.CLOUDSDK_CORE_ACCOUNT ?? "", request, body);
    const bucket = /^gs:\/\/(.*)/.exec(backend)?.[1];
    if (bucket) api(`GET /storage/v1/b/${bucket}/o`);
    const stacks = this.stacks.filter((stack) => stack.backend === backend);
    const command = args.slice(0, 2).join(" ");
    if (command === "stack ls") {
      // Only Pulumi Cloud has a web page for each stack.
      const url = backend === PULUMI_CLOUD ? "https://app.pulumi.com/…" : undefined;
      return JSON.stringify(stacks.map(({ name, resourceCount }) => ({ name, resourceCount, url })));
    }

    const name = args[command === "stack init" ? 2 : args.indexOf("--stack") + 1] ?? "";
    const path = join(resolve(cwd), `Pulumi.${name.replace(/.*\//, "")}.yaml`);
    const file: Json = (existsSync(path) && parse(readFileSync(path, "utf8"))) || {};
    const stack = stacks.find((one) => one.name === name);
    if (command === "stack init") {
      if (stack) throw new Error(`error: stack '${name}' already exists`);
      file.secretsprovider = args.at(-1)?.replace("--secrets-provider=", "");
      api(`POST ${file.secretsprovider.replace("gcpkms://", "/cloudkms/v1/")}:encrypt`);
      api(`POST /upload/storage/v1/b/${bucket}/o?name=${name}.json.gz`);
      this.stacks.push({ backend, name, resourceCount: 0 });
    } else if (!stack) {
      throw new Error(`error: no stack named '${name}' found`);
    } else if (command === "config set-all") {
      const pairs = args
        .filter((_, index) => args[index - 1] === "--plaintext")
        .map((pair) => pair.split("="));
      file.config = { ...file.config, ...Object.fromEntries(pairs) };
    } else if (command === "config get") {
      const value = file.config[args.at(-1) ?? ""];
      if (value === undefined)
        throw new Error(`error: configuration key '${args.at(-1)}' not found for stack '${name}'`);
      return `${value}\n`;
    } else if (command === "config set") {
      // Without a value, Pulumi asks for one, or reads stdin. The relay passes none, so that is like pressing Enter.
      const [key = "", value = ""] = args.slice(args.indexOf("--stack") + 2);
      file.config[key] = value;
    } else if (command === "config rm") {
      delete file.config[args.at(-1) ?? ""];
    } else if (args[0] === "up") {
      this.up(file.config, api, stack.resourceCount === 0);
      stack.resourceCount = 64;
      stack.deployed = { ...file.config, ...this.programArguments };
      this.report(stack.deployed as Json);
    } else if (command === "stack export") {
      return exportOf(stack.deployed ?? file.config);
    } else {
      throw new Error(`error: unknown command ${command}`);
    }
    writeFileSync(path, stringify(file));
    return "";
  }

  /** Posts a report for a cluster with this configuration, if it has alerts and its account may. */
  report(config: Json): void {
    if (String(config["etcd-on-gce:alerts"]) !== "true") return;
    const project = config["gcp:project"];
    const labels = {
      project_id: project,
      ...clusterLabels(placeOf(config)),
      node_id: `controller-${this.reports++}`,
    };
    const points = [{ interval: { endTime: new Date().toISOString() }, value: { int64Value: "1" } }];
    const timeSeries = [OK_METRIC, MEMBERS_METRIC].map((type) => ({
      metric: { type },
      resource: { type: RESOURCE_TYPE, labels },
      points,
    }));
    this.callAs(accountIn(config), `POST /monitoring/v3/projects/${project}/timeSeries`, { timeSeries });
  }

  /** The real run also succeeds if a report or the first backup is refused. */
  private callAs(account: string, request: string, body?: Json): void {
    try {
      this.google.call(account, request, body);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
    }
  }

  /** Does only what the later steps depend on: it creates the controllers' account, and makes the first backup. */
  private up(config: Json, api: (request: string, body?: Json) => Json, isFirstRun: boolean): void {
    const [project, bucket] = [config["gcp:project"], config["etcd-on-gce:backupBucket"]];
    const named = config["etcd-on-gce:serviceAccountEmail"];
    const accountId = prefixed(config["etcd-on-gce:namePrefix"] ?? "", "etcd-controller");
    const account = accountIn(config);
    // The program cannot use a named account that is missing, or adopt an existing one as its own.
    if (named) this.google.get(accountName(named));
    else if (isFirstRun) api(`POST /iam/v1/projects/${project}/serviceAccounts`, { accountId });
    // A run takes long enough for IAM to learn of the account.
    this.google.unpropagated.delete(account);
    const name = backupName(new Date(), "controller-0", "3.5.33");
    if (bucket) this.callAs(account, `POST /upload/storage/v1/b/${bucket}/o?name=${name}`);
  }
}

function placeOf(config: Json) {
  return {
    region: config["etcd-on-gce:region"] ?? config["gcp:region"],
    namePrefix: config["etcd-on-gce:namePrefix"] ?? "",
  };
}

function accountIn(config: Json): string {
  const id = prefixed(placeOf(config).namePrefix, "etcd-controller");
  return (
    config["etcd-on-gce:serviceAccountEmail"] ?? `${id}@${config["gcp:project"]}.iam.gserviceaccount.com`
  );
}

/** A state with one controller: its VM, and its converge phase. */
function exportOf(config: Json): string {
  const alerts = String(config["etcd-on-gce:alerts"]) === "true";
  const reports = reportsOption({ ...defaultSettings(), ...placeOf(config), alerts });
  const create = renderPhase("converge", { reports } as PhaseValues<"converge">);
  const resource = (type: string, name: string, fields = {}) => ({
    urn: `urn:pulumi:dev::etcd-on-gce::${type}::${name}`,
    type,
    ...fields,
  });
  const resources = [
    resource("etcd-on-gce:index:EtcdCluster", "etcd"),
    resource("gcp:compute/instance:Instance", "controller-0", {
      outputs: { serviceAccount: { email: accountIn(config) } },
    }),
    resource("command:remote:Command", "member-0-converge", { inputs: { create } }),
  ];
  return JSON.stringify({ deployment: { resources } });
}
