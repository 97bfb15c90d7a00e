// The manual's tables of roles.

import { type Holder, type Place, ROLES, type RoleRow } from "../cli/preflight/roleTable.ts";
import { type GeneratedPart, htmlMarks } from "./generatedParts.ts";

const PLACES: Readonly<Record<Place, string>> = {
  project: "the project",
  identityPools: "the project",
  stateBucket: "the state bucket",
  key: "the KMS key",
  backupBucket: "the backup bucket",
  vmAccount: "the VMs' service account",
  loginAccount: "the login account",
  sharedSubnet: "a Shared VPC's subnet",
  hostProject: "a Shared VPC's host project",
};

export const ROLE_TABLES: readonly GeneratedPart[] = [
  { file: "docs/operate/security.md", marks: htmlMarks("roles"), render: renderTasks },
  { file: "docs/operate/security.md", marks: htmlMarks("on-call-roles"), render: renderOnCall },
  { file: "docs/operate/networks-and-ssh.md", marks: htmlMarks("shared-vpc-roles"), render: renderSharedVpc },
  { file: "docs/operate/networks-and-ssh.md", marks: htmlMarks("os-login-roles"), render: renderOsLogin },
];

function renderTasks(): string {
  const cells = (holder: Holder) =>
    (["project", "stateBucket", "key"] as const).map((on) => rolesOn(holder, on));
  return table(
    ["task", "on the project", "on the state bucket", "on the KMS key"],
    ["`init`, once", ...cells("installer")],
    ["every `pulumi up`", ...cells("deployer")],
    ["logging in to a controller", ...cells("visitor")],
  );
}

function renderOnCall(): string {
  const places = [...new Set(rowsOf("onCall").map(({ on }) => on))];
  return table(["on", "roles"], ...places.map((on) => [PLACES[on], rolesOn("onCall", on)]));
}

function renderSharedVpc(): string {
  const who = {
    deployer: "you",
    onCall: "the people on call",
    up: "`etcd-up`",
    verify: "`etcd-verify`",
    preview: "any `etcd-preview`",
  };
  const cells = (holder: Holder) => [rolesOn(holder, "sharedSubnet"), rolesOn(holder, "hostProject")];
  const alike = Map.groupBy(Object.keys(who) as (keyof typeof who)[], (holder) => cells(holder).join(" | "));
  const rows = [...alike].map(([roles, holders]) => [
    new Intl.ListFormat("en-GB").format(holders.map((one) => who[one])),
    roles,
  ]);
  return table(["who", "on the subnet", "in the host project"], ...rows);
}

function renderOsLogin(): string {
  const rows = (who: string, roles: readonly RoleRow[]) =>
    roles.map(({ role, on }) => [who, `\`${role}\``, PLACES[on]]);
  const onLoginAccount = (holder: Holder) => rowsOf(holder).filter(({ on }) => on === "loginAccount");
  return table(
    ["who", "role", "on"],
    ...rows("the login account", rowsOf("loginAccount")),
    ...rows("anyone who runs `up`, `destroy` or a refresh", onLoginAccount("deployer")),
    ...rows("anyone who runs a preview", onLoginAccount("previewer")),
  );
}

function rowsOf(holder: Holder): readonly RoleRow[] {
  return ROLES[holder];
}

function rolesOn(holder: Holder, place: Place): string {
  return rowsOf(holder)
    .flatMap(({ role, on }) => (on === place ? `\`${role}\`` : []))
    .join(", ");
}

function table(head: readonly string[], ...rows: (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`.replaceAll("  ", " ");
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}
