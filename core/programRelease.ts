/**
 * The release of this program, which is the newest one in UPGRADING.md. It is not read from package.json, where a fork
 * may have a version of its own.
 */
export const PROGRAM_RELEASE = "0.17.0";

/** The start of the warning below. The tool finds the warning among the messages of a preview by it. */
export const OLDER_CHECKOUT = "This checkout is older than the stack:";

const RELEASE = /^\d{1,9}\.\d{1,9}\.\d{1,9}$/;

/**
 * Warns if a newer release has deployed the stack. It never refuses, because people also roll back on purpose.
 *
 * @param recorded the output `programRelease`. It is ignored if it is missing or unreadable.
 * @returns an empty string if there is nothing to warn of.
 */
export function olderCheckoutWarning(recorded: unknown): string {
  if (typeof recorded !== "string" || !RELEASE.test(recorded)) return "";
  if (recorded.localeCompare(PROGRAM_RELEASE, "en", { numeric: true }) <= 0) return "";
  return (
    `${OLDER_CHECKOUT} it has etcd-on-gce ${PROGRAM_RELEASE}, but the last \`pulumi up\` used ${recorded}. ` +
    "It may lack safety checks, and fail on what the newer release has added. Unless you are rolling back on purpose, " +
    "update the checkout and run `npm ci`: docs/operate/upgrade.md#an-outdated-checkout"
  );
}
