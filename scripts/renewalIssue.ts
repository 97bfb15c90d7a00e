// Prints the issue that a stack's replaced certificates call for, as JSON for renewal-issue.sh, or nothing if there is none.
//
// usage: renewalIssue.ts STACK

import { pulumi } from "../cli/pulumi.ts";
import { type Reminder, reminderFor, replacementsIn } from "../core/etcd/renewalDeadline.ts";
import { at, isObject, jsonOf } from "../core/json.ts";

interface Issue {
  readonly title: string;
  readonly body: string;
  /** An existing issue whose title begins like this is about the same thing. */
  readonly prefix: string;
}

/** A program may export a cluster's outputs under a name, and may have several clusters. */
function clustersIn(outputs: unknown): Record<string, unknown>[] {
  if (isObject(outputs) && outputs.replacedCertificateExpiry) return [outputs];
  return outputs && typeof outputs === "object" ? Object.values(outputs).flatMap(clustersIn) : [];
}

/** @param newExpiry the expiry of the new certificate, which tells one replacement from the next. */
function issueFor(stack: string, reminder: Reminder, newExpiry: string): Issue {
  const { deadline, isNear } = reminder;
  const replacement = `${stack}: give the API servers their new certificates (valid until ${newExpiry})`;
  const deliver = `'npx --no etcd-on-gce status --stack ${stack}' names the certificates, and says which API servers use them. Deliver the new ones as docs/operate/certificates.md describes, then close this issue. If caActive has changed, each certificate has a new key, so the API servers need the key too. An ordinary renewal keeps the keys.`;
  switch (reminder.kind) {
    case "rotation": {
      const expires = isNear
        ? `The old certificates stop working at ${deadline} even if their CA stays. `
        : "";
      const body = `${expires}Removing that CA locks out every API server that still uses the old certificates. ${deliver}`;
      return { prefix: replacement, title: `${replacement} ${reminder.beforeRemoval}`, body };
    }
    case "ca-ends": {
      const body = `The certificates have been renewed, but the new ones also stop working when their CA expires at ${deadline}, and so does the cluster. Rotate the CA as docs/operate/certificates.md describes, then close this issue.`;
      const title = `${stack}: rotate the CA before ${deadline}`;
      return { prefix: title, title, body };
    }
    case "overdue":
    case "renewal": {
      const body = `API servers that still use the old certificates at ${deadline} will be locked out of etcd. ${deliver}`;
      return { prefix: replacement, title: `${replacement} before ${deadline}`, body };
    }
  }
}

const [stack = ""] = process.argv.slice(2);
// Outputs that are exported under a name are a single secret.
const outputs = jsonOf(pulumi({ stack }, ["stack", "output", "--json", "--show-secrets"]));
const due = clustersIn(outputs).flatMap((cluster) => {
  const { deadlines, activeCa } = replacementsIn(cluster);
  return Object.entries(deadlines).flatMap(([name, byCa]) => {
    const reminder = reminderFor(byCa, activeCa, new Date());
    // With the default lifetimes, every certificate ends with its CA, which is no reason to rotate that years ahead.
    if (reminder?.kind === "ca-ends" && !reminder.isNear) return [];
    return reminder ? { reminder, newExpiry: String(at(cluster, "certificateExpiry", name)) } : [];
  });
});
const order = ({ reminder, newExpiry }: (typeof due)[number]) => reminder.deadline + newExpiry;
const [first] = due.sort((a, b) => order(a).localeCompare(order(b)));
if (first) console.log(JSON.stringify(issueFor(stack, first.reminder, first.newExpiry)));
