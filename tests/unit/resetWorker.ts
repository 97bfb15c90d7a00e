// Jest runs many test files in one process. This undoes what a file would otherwise leave behind for the next one.

const { exitCode } = process;

afterAll(() => {
  // A test that makes the program end its run sets the exit code. Commander, for one, uses it as the exit code of `help`.
  process.exitCode = exitCode;
});
