/** The project in a service account's address. Undefined for users, and for accounts that Google creates. */
export function projectOfAccount(email: string): string | undefined {
  return /@([a-z][a-z0-9-]+)\.iam\.gserviceaccount\.com$/.exec(email)?.[1];
}
