import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "etcd-on-gce";

const config = new pulumi.Config();

/** A cluster in your own program. Settings that are left out get their defaults. */
const cluster = new EtcdCluster("etcd", {
  labels: { team: config.require("team") },
  etcdVersion: config.get("etcdVersion") ?? "3.6.18",
  etcdDownloadBaseUrl: config.get("mirror"),
  etcdSha256: config.get("sha256"),
  // The `restore` command sets this key, and refuses a program that ignores it.
  restoreFrom: config.get("restoreFrom"),
});

export default cluster.outputs();
