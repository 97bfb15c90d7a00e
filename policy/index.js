// This file is JavaScript, because Pulumi passes a policy pack's TypeScript entry point to ts-node, whatever its options say.
import { PolicyPack } from "@pulumi/policy";
import { policies } from "./policies.ts";

new PolicyPack("etcd-on-gce", { policies });
