import type { Policies } from "@pulumi/policy";
import { exposuresOf } from "../cli/guard/rules/exposure.ts";
import { plainProps } from "./plainProps.ts";
import { connectsOverSsh, unpinnedHostKeys } from "./sshHostKey.ts";

/** Policies check one resource at a time. The program itself refuses changes that would harm the cluster. */
export const policies: Policies = [
  {
    name: "open-to-world",
    description: "Firewall rules must not open SSH, etcd's ports or the API server's port to the Internet.",
    enforcementLevel: "mandatory",
    validateResource: ({ type, props, urn }, report) => {
      if (type !== "gcp:compute/firewall:Firewall") return;
      for (const { reason, safeWay } of exposuresOf(plainProps(props), urn)) report(`${reason}; ${safeWay}`);
    },
  },
  {
    name: "ssh-host-key-unpinned",
    description: "Remote commands and file copies must verify the SSH host key.",
    enforcementLevel: "mandatory",
    validateResource: ({ type, props }, report) => {
      if (!connectsOverSsh(type)) return;
      for (const problem of unpinnedHostKeys(plainProps(props))) report(problem);
    },
  },
];
