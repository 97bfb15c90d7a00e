// Inputs that the provider or Google expands, so that Google's answer has another spelling of the same value.

const SCOPE_PREFIX = "https://www.googleapis.com/auth/";

/** The aliases of access scopes that the provider accepts. The others, such as `cloud-platform`, only omit the prefix. */
const SCOPE_ALIASES: Readonly<Record<string, string>> = {
  "cloud-source-repos": "source.full_control",
  "cloud-source-repos-ro": "source.read_only",
  "compute-ro": "compute.readonly",
  "compute-rw": "compute",
  "logging-write": "logging.write",
  "monitoring-read": "monitoring.read",
  "monitoring-write": "monitoring.write",
  "service-control": "servicecontrol",
  "service-management": "service.management.readonly",
  sql: "sqlservice",
  "sql-admin": "sqlservice.admin",
  "storage-full": "devstorage.full_control",
  "storage-ro": "devstorage.read_only",
  "storage-rw": "devstorage.read_write",
  trace: "trace.append",
  "useraccounts-ro": "cloud.useraccounts.readonly",
  "useraccounts-rw": "cloud.useraccounts",
  "userinfo-email": "userinfo.email",
};

/** Whether Google answers `found` for the input `declared`. */
export function isShorthandFor(declared: string, found: string): boolean {
  if (found.startsWith(SCOPE_PREFIX)) return found === SCOPE_PREFIX + (SCOPE_ALIASES[declared] ?? declared);
  if (/^\d+-compute@developer\.gserviceaccount\.com$/.test(found)) return declared === "default";
  // An alias IP range can be given as a size or as a single address.
  return /^\/\d+$/.test(declared) ? found.endsWith(declared) : found === `${declared}/32`;
}
