// Jest loads every package again for each test file. These are slow to load and keep no state between calls, so a worker
// loads them only once. Pulumi's SDK requires the first two.
const SHARED_PACKAGES = ["typescript", "@npmcli/arborist", "zod", "fflate"];

/** Node.js's own `require`, which tests/environment.js provides. */
const requireInWorker: NodeJS.Require = Reflect.get(globalThis, "requireInWorker");

for (const name of SHARED_PACKAGES) jest.doMock(name, () => requireInWorker(name));

export {};
