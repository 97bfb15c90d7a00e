import type { AsyncLocalStorage } from "node:async_hooks";

// Jest runs many test files in one process. This undoes what a file would otherwise leave behind for the next one.

const { exitCode } = process;

afterAll(() => {
  // A test that makes the program end its run sets the exit code. Commander, for one, uses it as the exit code of `help`.
  process.exitCode = exitCode;
  // `runWithMocks` turns on this storage of Pulumi's SDK. Until it is turned off, Node.js tracks every promise in the
  // process, which makes the simulation and the components' tests several times slower.
  (globalThis as { asyncLocalStorage?: AsyncLocalStorage<unknown> }).asyncLocalStorage?.disable();
});
