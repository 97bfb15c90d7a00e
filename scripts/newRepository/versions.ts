/** Compares two versions of the form MAJOR.MINOR.PATCH. */
export function isNewer(version: string, than: string): boolean {
  return version.localeCompare(than, "en", { numeric: true }) > 0;
}
