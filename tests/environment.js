const { AsyncLocalStorage } = require("node:async_hooks");
const { TestEnvironment } = require("jest-environment-node");
const { IS_SAMPLE } = require("./sample.ts");

/** The storages that the current test file has turned on. */
const storages = new Set();

const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (...args) {
  storages.add(this);
  return run.apply(this, args);
};

/** Keeps the first test of a file, and every `step`th after it. The others are not even reported as skipped. */
function keepSample(root, step) {
  let index = 0;
  const prune = (block) => {
    block.children = block.children.filter((child) =>
      child.type === "test" ? index++ % step === 0 : prune(child),
    );
    return block.children.length > 0;
  };
  prune(root);
}

/** Runs only a sample of a file that begins with `@sample STEP`, and cleans up after every file. */
module.exports = class extends TestEnvironment {
  constructor(config, context) {
    super(config, context);
    const { sample = "1" } = context.docblockPragmas;
    if (!/^[1-9]\d*$/.test(sample))
      throw new Error(`@sample: got ${sample}; use a whole number, alone on its line`);
    this.step = IS_SAMPLE ? Number(sample) : 1;
    this.global.requireInWorker = require;
  }

  handleTestEvent({ name }, state) {
    if (name === "run_start" && this.step > 1) keepSample(state.rootDescribeBlock, this.step);
  }

  async teardown() {
    await super.teardown();
    // Jest runs many files in one process. Both it and Pulumi's SDK turn on a new storage for each file, and never turn
    // it off. Node.js then copies all of them into every promise, which soon doubles the time of the components' tests.
    for (const storage of storages) storage.disable();
    storages.clear();
  }
};
