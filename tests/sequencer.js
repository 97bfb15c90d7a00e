const { default: Sequencer } = require("@jest/test-sequencer");

const SHORT_BUT_SLOW = /\/tests\/unit\/(simulation\/promise|publicApi|cli\/logins)\.test\.ts$/;

/**
 * Until Jest has timed the files, it starts the largest ones first. A short but slow file would then still be running at
 * the end, while the other cores are idle.
 */
module.exports = class extends Sequencer {
  sort(tests) {
    const rank = ({ path }) => (SHORT_BUT_SLOW.test(path) ? 0 : 1);
    return super.sort(tests).sort((a, b) => rank(a) - rank(b));
  }
};
