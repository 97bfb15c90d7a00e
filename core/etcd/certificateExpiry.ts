const HOUR_MS = 3_600_000;
const YEAR_HOURS = 8760;

/** The settings that decide when to warn about a certificate's expiry. */
interface ExpirySettings {
  readonly certValidityHours: number;
  readonly certEarlyRenewalHours: number;
}

/**
 * Returns the warning for a certificate that expires soon, or `undefined`.
 *
 * A leaf certificate gets a warning once less than twice its early-renewal window is left, because it is only renewed
 * if someone runs `pulumi up` within that window. A CA gets one a year before it expires, or `certValidityHours` before
 * if that is shorter.
 *
 * @param name as in the output `certificateExpiry`: `ca-1`, `kubernetes`, `controller-0`…
 * @param end the expiry time, in RFC 3339.
 */
export function expiryWarning(
  name: string,
  end: string,
  settings: ExpirySettings,
  now: Date,
): string | undefined {
  const hoursLeft = (Date.parse(end) - now.getTime()) / HOUR_MS;
  const { certValidityHours, certEarlyRenewalHours } = settings;
  const left = hoursLeft <= 0 ? "has expired" : `expires in ${Math.floor(hoursLeft)} hours`;
  if (name.startsWith("ca-")) {
    if (!(hoursLeft < Math.min(certValidityHours, YEAR_HOURS))) return undefined;
    return `CA generation ${name.slice(3)} ${left}, at ${end}, and every certificate that it has signed stops working with it. Rotate it: docs/operate/certificates.md`;
  }
  if (!(hoursLeft < 2 * certEarlyRenewalHours)) return undefined;
  const from = new Date(Date.parse(end) - certEarlyRenewalHours * HOUR_MS).toISOString();
  return `certificate ${name} ${left}, at ${end}; run \`pulumi up\` after ${from} to renew it without a restart`;
}
