// Replaces the part of Pulumi's SDK that serializes functions, which the program does not use. It loads the TypeScript
// compiler and much of npm, and Jest would do that again for every test file.

function refuse() {
  throw new Error("jest.config.js leaves Pulumi's function serialization out of the unit tests");
}

module.exports = { serializeFunction: refuse, serializeFunctionAsync: refuse, computeCodePaths: refuse };
