/**
 * Whether exhaustive searches should be smaller, as they are in `npm test`. The title of such a search has to say so.
 * Apart from the simulation's further scenarios, do not use this to leave out a test.
 */
export const IS_SAMPLE = process.env.ETCD_TESTS_SAMPLE === "1";
