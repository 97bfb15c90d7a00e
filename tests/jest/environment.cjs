// Jest's Node.js environment, with additions that make the unit tests faster.
// docs/develop/testing.md#how-jest-is-set-up says how they affect a test.

const { AsyncLocalStorage } = require("node:async_hooks");
const { join } = require("node:path");
const { runInContext } = require("node:vm");
const { TestEnvironment } = require("jest-environment-node");

/**
 * Reading a global takes about a microsecond in Jest's sandbox, and Pulumi's SDK reads several for every Output. A
 * constant of the same name is 40 times as quick. A test cannot replace these, so `Date` and the timers are not listed.
 */
const CONSTANT_GLOBALS = [
  ...["Array", "Boolean", "Buffer", "Error", "Function", "JSON", "Map", "Math", "Number", "Object"],
  ...["Promise", "Proxy", "Reflect", "RegExp", "Set", "String", "Symbol", "WeakMap", "global", "globalThis"],
];

/** The storages that the current test file has turned on. */
const storages = new Set();

// Jest does not export its own storage, so this is the only way to find it.
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (...args) {
  storages.add(this);
  return run.apply(this, args);
};

module.exports = class extends TestEnvironment {
  constructor(config, context) {
    // Many tests start our TypeScript programs, which would otherwise strip the types of every module at each start.
    // This comes first, because Jest gives the test a copy of the environment.
    process.env.NODE_COMPILE_CACHE ??= join(config.projectConfig.cacheDirectory, "node");
    super(config, context);
  }

  async setup() {
    await super.setup();
    runInContext(`const { ${CONSTANT_GLOBALS.join(", ")} } = this;`, this.getVmContext());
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
