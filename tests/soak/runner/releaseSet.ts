/**
 * The suites that every release needs, and that `npm run test:soak` runs by default. Like its arguments, each entry is
 * a suite's name or a pattern. The suites' times should add up to about three hours.
 */
export const RELEASE_SET: readonly string[] = [
  // Planned changes while clients write.
  "routine",
  "upgrade",
  "production",
  // Faults and killed runs.
  "killed",
  "pendingCreates",
  "faultsDuring",
  "walk",
  "hostKeys",
  "alerts",
  // The safety of the data, and getting it back.
  "lastCopy",
  "unpredicted",
  "restoreCommand",
  "productionIncidents",
  // What earlier releases have stored.
  "takeoverOf",
];
