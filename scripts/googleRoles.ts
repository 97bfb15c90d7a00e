import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

// Refreshes the table from which the canned Google grants permissions: `node scripts/googleRoles.ts`, with gcloud
// logged in. To add a role or a permission, put its name in the table first.

const FILE = join(import.meta.dirname, "../tests/cannedGoogle/roles.yaml");

function permissionsOf(role: string): string[] {
  const describe = ["iam", "roles", "describe", `roles/${role}`, "--format=json"];
  return JSON.parse(execFileSync("gcloud", describe, { encoding: "utf8" })).includedPermissions;
}

const text = readFileSync(FILE, "utf8");
const roles = [...text.matchAll(/^ {2}- (\S+)$/gm)].map(([, role = ""]) => ({
  role,
  permissions: permissionsOf(role),
}));
const rolesWith = (permission: string) =>
  roles.filter(({ permissions }) => permissions.includes(permission)).map(({ role }) => role);
const source = `source: gcloud iam roles describe, ${new Date().toISOString().slice(0, 10)}`;

writeFileSync(
  FILE,
  text
    .replace(/^source: .*$/m, source)
    .replace(/^ {2}([\w./]+):[^\]]*\]$/gm, (_, name: string) => `  ${name}: [${rolesWith(name).join(", ")}]`),
);
