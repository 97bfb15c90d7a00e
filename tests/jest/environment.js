// Jest's Node.js environment, with two additions that make the unit tests faster. docs/develop/test-setup.md has the
// measurements.

const { AsyncLocalStorage } = require("node:async_hooks");
const { TestEnvironment } = require("jest-environment-node");

/** The storages that the current test file has turned on. */
const storages = new Set();

// Jest does not export its own storage, so this is the only way to find it.
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (...args) {
  storages.add(this);
  return run.apply(this, args);
};

module.exports = class extends TestEnvironment {
  async setup() {
    await super.setup();
    // sharedPackages.ts needs a `require` whose cache outlives the test file.
    this.global.requireInWorker = require;
  }

  async teardown() {
    await super.teardown();
    // Jest runs many files in one process. Both it and Pulumi's SDK turn on a new storage for each file, and never turn
    // it off. Node.js then copies all of them into every promise, which soon doubles the time of the components' tests.
    for (const storage of storages) storage.disable();
    storages.clear();
  }
};
