import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { types } from "@pulumi/command";
import { Command } from "@pulumi/command/remote/command.js";
import * as pulumi from "@pulumi/pulumi";
import {
  contentHash,
  type EtcdStack,
  renderCertificateFiles,
  renderNodeBundle,
  shellCommand,
} from "../../components/index.ts";
import type { ControlPlaneSettings } from "./controlPlaneSettings.ts";
import type { Credentials } from "./credentials.ts";
import { renderEncryption } from "./encryption.ts";
import { renderUnit } from "./unit.ts";

const LIB = "/usr/local/lib/kube-apiserver-node";

/** The arguments of {@link KubeApiserver}. */
export interface KubeApiserverArgs {
  readonly settings: ControlPlaneSettings;
  /** Internal address of its controller. */
  readonly address: string;
  readonly connection: pulumi.Output<types.input.remote.ConnectionArgs>;
  readonly etcd: EtcdStack;
  readonly credentials: Credentials;
  /** Secret, in base64. */
  readonly encryptionKey: pulumi.Output<string>;
  /** The API servers that must be ready before this one may restart. */
  readonly after: pulumi.Resource[];
}

/**
 * One kube-apiserver, set up by two commands. `install` runs on all controllers in parallel, and `serve` on one at a
 * time. It restarts only when its binary, systemd unit, etcd CA bundle, service account key or encryption
 * configuration changes. It reloads the other certificates while it runs.
 */
export class KubeApiserver extends pulumi.ComponentResource {
  private readonly name: string;
  private readonly args: KubeApiserverArgs;
  /** Resolves once the API server is ready. */
  readonly ready: pulumi.Output<string>;

  constructor(name: string, args: KubeApiserverArgs, opts?: pulumi.ComponentResourceOptions) {
    super("control-plane:index:KubeApiserver", name, {}, opts);
    this.name = name;
    this.args = args;
    const install = this.createInstall();
    this.ready = this.createServe(install).stdout;
    this.registerOutputs({});
  }

  private createInstall(): Command {
    const { settings } = this.args;
    const stdin = this.unit().apply((unit) =>
      renderNodeBundle(
        {
          "lib.sh": read("lib.sh"),
          "install.sh": read("install.sh"),
          "serve.sh": read("serve.sh"),
          "kube-apiserver.service": unit,
        },
        shellCommand("timeout -k 10 600 bash install.sh", {
          version: settings.version,
          url: settings.url,
          sha256: settings.sha256,
        }),
      ),
    );
    return this.command("install", { create: "sudo bash -s", stdin, logging: "stderr" }, []);
  }

  private createServe(install: Command): Command {
    const { args } = this;
    const { clientCaPem, serviceAccountKeyPem } = args.credentials;
    const stdin = pulumi.secret(
      pulumi
        .all([install.stdout, args.etcd.outputs, clientCaPem, serviceAccountKeyPem, args.encryptionKey])
        .apply(([run, etcd, clientCa, serviceAccountKey, encryptionKey]) =>
          renderCertificateFiles(run, {
            "etcd-ca.pem": etcd.caCertPem,
            "kubernetes.pem": etcd.kubernetesCertPem,
            "kubernetes-key.pem": etcd.kubernetesKeyPem,
            "etcd-client.pem": etcd.etcdClientCertPem,
            "etcd-client-key.pem": etcd.etcdClientKeyPem,
            "client-ca.pem": clientCa,
            "service-account-key.pem": serviceAccountKey,
            "encryption.yaml": renderEncryption(encryptionKey, args.settings.encryptSecrets),
          }),
        ),
    );
    const create = pulumi
      .all([args.etcd.publicOutputs, clientCaPem, this.unit()])
      .apply(([etcd, clientCa, unit]) =>
        shellCommand(`sudo timeout -k 10 300 ${LIB}/serve.sh`, {
          version: args.settings.version,
          unit: contentHash([unit]),
          certificates: contentHash([
            etcd.caCertPem,
            etcd.kubernetesCertPem,
            etcd.etcdClientCertPem,
            clientCa,
          ]),
        }),
      );
    return this.command("serve", { create, update: create, stdin, logging: "none" }, [
      install,
      ...args.after,
    ]);
  }

  private unit(): pulumi.Output<string> {
    const { address, etcd, settings } = this.args;
    const { etcdPrefix, serviceCidr } = settings;
    return etcd.publicOutputs.apply(({ endpoints }) =>
      renderUnit({ address, etcdServers: endpoints, etcdPrefix, serviceCidr }),
    );
  }

  private command(
    role: string,
    args: {
      create: pulumi.Input<string>;
      update?: pulumi.Input<string>;
      stdin: pulumi.Input<string>;
      logging: "stderr" | "none";
    },
    dependsOn: pulumi.Resource[],
  ): Command {
    const inputs = { ...args, connection: this.args.connection, addPreviousOutputInEnv: false };
    return new Command(`${this.name}-${role}`, inputs, { parent: this, dependsOn });
  }
}

function read(file: string): string {
  return readFileSync(join(import.meta.dirname, "remote", file), "utf8");
}
