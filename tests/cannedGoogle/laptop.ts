import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import tls from "node:tls";
import { runInThisContext } from "node:vm";
import { execa } from "execa";
import { parse, stringify } from "yaml";
import { main } from "../../cli/main.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import { captureOutput } from "../captureOutput.ts";
import { SHIPPED_STACKS } from "../stacks/index.ts";
import type { Json } from "./cloud.ts";
import { releasesKeyPair } from "./etcdReleases.ts";
import type { CannedGoogle } from "./google.ts";
import { type Ended, type Invocation, installPrograms } from "./programs.ts";
import { quickGcloud } from "./quickGcloud.ts";
import { QuickPulumi } from "./quickPulumi.ts";

const ROOT = resolve(import.meta.dirname, "../..");
const FORK = [
  ...["index.ts", "Pulumi.yaml"].map((name) => join(ROOT, name)),
  ...["dev", "prod"].map((stack) => join(SHIPPED_STACKS, `Pulumi.${stack}.yaml`)),
];

/** `real` uses the gcloud on the PATH, and starts the command-line tool as a process of its own. */
export type Gcloud = "real" | "quick";

/** A new user's laptop with a fork of this repository, whose only connection is to the canned Google. */
export class Laptop {
  private readonly google: CannedGoogle;
  readonly home = mkdtempSync(join(tmpdir(), "etcd-laptop-"));
  readonly fork = join(this.home, "fork");
  readonly pulumi: QuickPulumi;
  private readonly gcloudDir = join(this.home, ".config/gcloud");
  private account = "";
  private uninstall = () => {};

  constructor(google: CannedGoogle) {
    this.google = google;
    this.pulumi = new QuickPulumi(google);
  }

  async start(gcloud: Gcloud): Promise<this> {
    const bin = join(this.home, "bin");
    for (const dir of [bin, this.fork, this.gcloudDir]) mkdirSync(dir, { recursive: true });
    // Some commands look for a metadata server despite `check_gce_metadata`, unless this cached answer is still fresh.
    const [cache, tomorrow] = [join(this.gcloudDir, "gce"), new Date(Date.now() + 86_400_000)];
    writeFileSync(cache, "False");
    utimesSync(cache, tomorrow, tomorrow);
    writeFileSync(join(this.home, "releases.pem"), releasesKeyPair().cert);
    for (const file of FORK) copyFileSync(file, join(this.fork, basename(file)));
    writeFileSync(join(bin, "npx"), `#!/bin/sh\nshift 2\nexec node ${shellQuote(ROOT)}/cli/bin.js "$@"\n`, {
      mode: 0o755,
    });
    // `init` checks that OpenSSH is installed. This machine may lack it, and the laptop has nothing to log in to.
    for (const name of ["ssh", "ssh-add", "ssh-agent"])
      writeFileSync(join(bin, name), "#!/bin/sh\nexit 255\n", { mode: 0o755 });
    this.uninstall = await installPrograms(bin, {
      pulumi: (invocation) => this.pulumi.run(invocation),
      sleep: () => {
        this.google.unpropagated.clear();
        return "";
      },
      ...(gcloud === "quick"
        ? { gcloud: (one: Invocation) => quickGcloud(this.google, one), npx: runTool }
        : {}),
    });
    return this;
  }

  stop(): void {
    this.uninstall();
    rmSync(this.home, { recursive: true });
  }

  /** Like `gcloud auth login --update-adc`. */
  logIn(account: string, configDir = this.gcloudDir): void {
    this.account = account;
    const file = join(configDir, "application_default_credentials.json");
    const login = { type: "authorized_user", client_id: "a", client_secret: "b", refresh_token: account };
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, JSON.stringify(login));
  }

  /** Runs commands in a new shell in the fork. @param account who gcloud is logged in as. */
  async type(commands: string, account = this.account): Promise<Ended & { all: string }> {
    const { stdout, stderr, exitCode } = await execa("bash", ["-c", commands], {
      cwd: this.fork,
      extendEnv: false,
      env: this.environment(account),
      reject: false,
      stdin: "ignore",
    });
    return { stdout, stderr, exitCode: exitCode ?? 1, all: `${stderr}\n${stdout}` };
  }

  /** Like {@link type}, but returns all output, and throws it if a command fails. */
  async must(commands: string, account = this.account): Promise<string> {
    const { exitCode, all } = await this.type(`set -e\n${commands}`, account);
    if (exitCode !== 0) throw new Error(`${commands}\nexited with code ${exitCode}:\n${all}`);
    return all;
  }

  read(file: string): string {
    return readFileSync(join(this.fork, file), "utf8");
  }

  /** Reads Pulumi.dev.yaml. */
  get stackFile(): Json {
    return parse(this.read("Pulumi.dev.yaml"));
  }

  /** Adds settings, and other top-level fields, to Pulumi.dev.yaml. */
  editStackFile(settings: Json, fields: Json = {}): void {
    const file = this.stackFile;
    for (const [name, value] of Object.entries(settings)) file.config[`etcd-on-gce:${name}`] = value;
    writeFileSync(join(this.fork, "Pulumi.dev.yaml"), stringify({ ...file, ...fields }));
  }

  environment(account = this.account): NodeJS.ProcessEnv {
    const { url, endpoints } = this.google;
    const overrides = Object.entries(endpoints).map(([api, endpoint]) => [
      `CLOUDSDK_API_ENDPOINT_OVERRIDES_${api.toUpperCase()}`,
      endpoint,
    ]);
    return {
      ...Object.fromEntries(overrides),
      HOME: this.home,
      TMPDIR: this.home,
      PATH: `${join(this.home, "bin")}:${process.env.PATH}`,
      CLOUDSDK_CORE_ACCOUNT: account,
      CLOUDSDK_AUTH_ACCESS_TOKEN: account,
      CLOUDSDK_AUTH_TOKEN_HOST: `${url}/token`,
      CLOUDSDK_CORE_DISABLE_USAGE_REPORTING: "true",
      CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK: "true",
      // gcloud must reach nothing but the canned Google, and especially no metadata server.
      CLOUDSDK_CORE_CHECK_GCE_METADATA: "false",
      NO_GCE_CHECK: "true",
      ...Object.fromEntries(
        ["IP", "HOST", "ROOT"].map((name) => [`GCE_METADATA_${name}`, new URL(url).host]),
      ),
      http_proxy: url,
      https_proxy: url,
      no_proxy: "127.0.0.1",
      NODE_EXTRA_CA_CERTS: join(this.home, "releases.pem"),
    };
  }
}

/** Under Jest, `process.env` is a copy, and a child process inherits this one by default. */
const inheritedEnv: NodeJS.ProcessEnv = runInThisContext("process.env");

/** Runs `npx --no etcd-on-gce …` in this process, which saves compiling the tool for each command. */
async function runTool({ args, cwd, env }: Invocation): Promise<Ended> {
  const ownEnv = process.env;
  const ownPath = inheritedEnv.PATH;
  const { createSecureContext } = tls;
  // Node.js reads NODE_EXTRA_CA_CERTS only when it starts.
  tls.createSecureContext = (options) => createSecureContext({ ...options, ca: releasesKeyPair().cert });
  process.env = env;
  inheritedEnv.PATH = env.PATH;
  try {
    const { result: exitCode, ...output } = await captureOutput(() => main([...args.slice(2), "--cwd", cwd]));
    return { ...output, exitCode };
  } finally {
    tls.createSecureContext = createSecureContext;
    process.env = ownEnv;
    inheritedEnv.PATH = ownPath;
  }
}
