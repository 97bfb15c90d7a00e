import { read } from "../unit/repository.ts";
import { accountName, memberOf } from "./cloud.ts";
import type { World } from "./world.ts";

const [FOR_UP = "", , ON_BACKUPS = ""] = read("docs/operate/security.md").split(
  /## What a preview calls|## On the backup bucket/,
);

const permissionsIn = (text: string) =>
  [...text.matchAll(/`((?:compute|iam|iap|storage|cloudkms)\.\w+\.\w+)`/g)].map(([, name = ""]) => name);

/**
 * Which of the permissions that security.md lists for `pulumi up` and `restore` someone lacks, according to Google's
 * roles. The controllers' account exists, so nobody has to create or delete it.
 */
export function permissionsMissingFor(
  { google, laptop }: World,
  person: string,
  {
    account,
    backupBucket,
    stack = "dev",
  }: { account: string; backupBucket: string | undefined; stack?: string },
): string[] {
  const [, key = "", project = ""] =
    /gcpkms:..(projects\/([^/]+)\S+)/.exec(laptop.read(`Pulumi.${stack}.yaml`)) ?? [];
  const places: Record<string, string> = {
    storage: `buckets/${project}-pulumi`,
    cloudkms: key,
    iam: accountName(account),
  };
  const needs = [
    ...permissionsIn(FOR_UP)
      .filter((permission) => !/^iam\.serviceAccounts\.(create|delete)$/.test(permission))
      .map((permission) => [permission, places[permission.replace(/\..*/, "")] ?? `projects/${project}`]),
    ...(backupBucket
      ? permissionsIn(ON_BACKUPS).map((permission) => [permission, `buckets/${backupBucket}`])
      : []),
  ];
  expect(needs.length).toBeGreaterThan(50);
  return needs.flatMap(([permission = "", place = ""]) =>
    google.allows(memberOf(person), permission, google.get(place)) ? [] : `${permission} on ${place}`,
  );
}
