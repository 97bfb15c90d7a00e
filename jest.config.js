const transform = {
  "^.+\\.ts$": [
    "@swc/jest",
    { jsc: { target: "es2022", parser: { syntax: "typescript" } }, module: { type: "commonjs" } },
  ],
};

const project = (name, folders, globalSetup) => ({
  displayName: name,
  rootDir: __dirname,
  testMatch: folders.map((folder) => `<rootDir>/${folder}/**/*.test.ts`),
  testEnvironment: "<rootDir>/tests/environment.js",
  transform,
  modulePathIgnorePatterns: ["<rootDir>/.lab"],
  moduleNameMapper: {
    // examples/own-program imports the package by its npm name.
    "^etcd-on-gce$": "<rootDir>/components",
    // Pulumi's SDK loads this slow package, but uses it only to serialize functions, which the program never does.
    "^@npmcli/arborist$": "<rootDir>/tests/emptyModule.js",
  },
  ...(globalSetup ? { globalSetup: `<rootDir>/${globalSetup}` } : {}),
});

module.exports = {
  // By default Jest leaves one core idle.
  maxWorkers: "100%",
  testSequencer: require.resolve("./tests/sequencer.js"),
  // Long enough for a real cluster, and for any test on a busy machine.
  testTimeout: 600_000,
  projects: [
    {
      ...project("unit", ["tests/unit", "tests/bench/unit", "lab/tests/unit"]),
      // Reading a global is slow inside Jest's sandbox, and Pulumi's SDK does it for every Output. Keep this list short:
      // a module that declares one of these names itself fails to parse, as asn1js would with Boolean or Set.
      sandboxInjectedGlobals: ["Array", "Math", "Object", "Promise"],
      setupFilesAfterEnv: ["<rootDir>/tests/unit/sharedPackages.ts", "<rootDir>/tests/unit/resetWorker.ts"],
    },
    project("conformance", ["lab/tests/conformance"]),
    project("e2e", ["tests/e2e"], "tests/e2e/harness/releases.js"),
    project("soak", ["tests/soak"], "tests/e2e/harness/releases.js"),
    // scripts/testPulumiVersions.sh runs this one, with the versions to use in its environment.
    project("versions", ["tests/versions"], "tests/e2e/harness/releases.js"),
  ],
};
