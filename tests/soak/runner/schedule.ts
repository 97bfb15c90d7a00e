/** sideBySide starts two labs itself, and its `lab down --all` would also clean up another suite's lab. */
export const NEED_THE_MACHINE_ALONE: readonly string[] = ["sideBySide"];

/** These start first, so that the run does not end with one long suite and an idle core. */
export const LONGEST: readonly string[] = [
  "logins",
  "ladder",
  "productionIncidents",
  "production",
  "largeDatabase",
  "killed",
  "restoreLeftovers",
  "faultsDuring",
  "unpredicted",
  "faultsIdle",
  "hostKeys",
  "downgrade",
  "restoreCommand",
  "selftest",
  "restoreFrom",
  "alerts",
];

/** Runs up to `labs` suites at a time, and then those that need the machine alone. */
export async function schedule(
  suites: readonly string[],
  labs: number,
  run: (suite: string) => Promise<void>,
): Promise<void> {
  const alone = suites.filter((suite) => NEED_THE_MACHINE_ALONE.includes(suite));
  const queue = [...new Set([...LONGEST, ...suites])].filter(
    (suite) => suites.includes(suite) && !alone.includes(suite),
  );
  const drain = async () => {
    for (let suite = queue.shift(); suite; suite = queue.shift()) await run(suite);
  };
  await Promise.all(Array.from({ length: labs }, drain));
  for (const suite of alone) await run(suite);
}
