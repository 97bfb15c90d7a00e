/** Whether this run takes only a fixed sample of the slow cases, as `npm test` does. See CONTRIBUTING.md. */
export const IS_SAMPLE = process.env.ETCD_TESTS_SAMPLE === "1";
