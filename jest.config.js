const transform = {
  "^.+\\.[jt]s$": [
    "@swc/jest",
    { jsc: { target: "esnext", parser: { syntax: "typescript" } }, module: { type: "commonjs" } },
  ],
};

// Jest can `require` an ES module only with an experimental flag of Node.js, so these packages are compiled like our
// own code. They are the packages that we import and that have no CommonJS build, with their dependencies.
const ES_MODULES = [
  ...["@commander-js", "commander", "fast-check", "js-tokens", "pure-rand"],
  ...[
    "execa",
    "@sec-ant",
    "@sindresorhus",
    "figures",
    "human-signals",
    "is-plain-obj",
    "is-unicode-supported",
  ],
  ...["parse-ms", "pretty-ms", "unicorn-magic", "which-command", "yoctocolors"],
  ...["get-stream", "is-stream", "npm-run-path", "path-key", "strip-final-newline"],
];

const project = (name, folders, globalSetup) => ({
  displayName: name,
  rootDir: import.meta.dirname,
  testMatch: folders.map((folder) => `<rootDir>/${folder}/**/*.test.ts`),
  transform,
  transformIgnorePatterns: [`/node_modules/(?!(${ES_MODULES.join("|")})/)(?!.*/node_modules/)`],
  modulePathIgnorePatterns: ["<rootDir>/.lab"],
  // examples/own-program imports the package by its npm name.
  moduleNameMapper: { "^etcd-on-gce$": "<rootDir>/components/index.ts" },
  ...(globalSetup ? { globalSetup: `<rootDir>/${globalSetup}` } : {}),
});

// Many tests create a controller's files, whose modes must not depend on the umask of whoever runs the tests.
process.umask(0o022);

export default {
  // By default Jest leaves one core idle.
  maxWorkers: "100%",
  // Long enough for a real cluster, and for any test on a busy machine.
  testTimeout: 600_000,
  // A worker that has nothing left to wait for still has to free its heap, which can take longer than the default of half
  // a second. Jest would report that as a leak. An open server or a running child process never ends, so it is still reported.
  workerGracefulExitTimeout: 10_000,
  projects: [
    {
      ...project("unit", ["tests/unit", "tests/bench/unit", "lab/tests/unit"]),
      // See docs/develop/testing.md#how-jest-is-set-up.
      testEnvironment: "<rootDir>/tests/jest/environment.cjs",
      setupFilesAfterEnv: [
        "<rootDir>/tests/jest/sharedPackages.ts",
        "<rootDir>/tests/jest/allowPlainMocks.ts",
      ],
    },
    project("conformance", ["lab/tests/conformance"]),
    project("e2e", ["tests/e2e"], "tests/e2e/harness/releases.ts"),
    project("soak", ["tests/soak"], "tests/e2e/harness/releases.ts"),
    // scripts/testPulumiVersions.sh and the workflow `official-plugins` each run one file of this project.
    project("versions", ["tests/versions"], "tests/e2e/harness/releases.ts"),
  ],
};
