import { PolicyPack } from "@pulumi/policy";
import { policies } from "./policies";

new PolicyPack("etcd-on-gce", { policies });
