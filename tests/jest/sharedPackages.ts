// Jest loads every package again for each test file. These are slow to load and keep no state between calls, so a worker
// loads them only once. Pulumi's SDK loads the whole TypeScript compiler.
const SHARED_PACKAGES = ["typescript", "zod", "fflate"];

/** Node.js's own `require`, which environment.js provides. */
const requireInWorker: NodeJS.Require = Reflect.get(globalThis, "requireInWorker");

for (const name of SHARED_PACKAGES) jest.doMock(name, () => requireInWorker(name));

export {};
