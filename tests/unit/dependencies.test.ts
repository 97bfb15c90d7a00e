import { type PulumiPackage, SUPPORTED_PULUMI_PACKAGES, supportedRange } from "../../core/pulumiPackages.ts";
import { FILES, read } from "./repository.ts";

/** Packages that no one imports, and what they are for. */
const UNIMPORTED = {
  "@biomejs/biome": "npm run check:style",
  "@microsoft/api-extractor": "tests/api/packageReport.ts",
  "@swc/jest": "jest.config.js",
  "@types/jest": "types of tests",
  "@types/node": "types of Node.js",
  jest: "npm test",
  "jest-environment-node": "tests/jest/environment.cjs",
  // tsconfig.json says why there are two versions of TypeScript.
  "typescript-7": "npm run check:types",
};

interface Manifest {
  readonly name: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}
const manifest = (file: string) => JSON.parse(read(file)) as Manifest;
const root = manifest("package.json");
const lab = manifest("lab/package.json");

/** The packages that the files under some paths import. */
function importedBy(...paths: string[]): string[] {
  const isIn = (file: string) => paths.some((path) => file === path || file.startsWith(`${path}/`));
  const names = FILES.filter((file) => /\.[jt]s$/.test(file) && isIn(file));
  const imports =
    /^(?:(?:import|export|\}).*\bfrom |import )"([^".\n][^"\n]*)";$|(?<![.\w])(?:require|import)\("([^".\n]+)"\)/gm;
  const found = names.flatMap((file) => [...read(file).matchAll(imports)].map(([, a, b]) => a ?? b ?? ""));
  const packages = found
    .filter((name) => !name.startsWith("node:"))
    .map((name) => /^(@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? name);
  return [...new Set(packages)].sort();
}

/** Without the types, which are of a package beside them. */
const named = (packages: object | undefined) =>
  Object.keys(packages ?? {}).filter((name) => !name.startsWith("@types/"));

test("the Pulumi packages are peer dependencies, and the component checks the same ranges as npm", () => {
  const names = Object.keys(SUPPORTED_PULUMI_PACKAGES) as PulumiPackage[];
  const ranges = names.map((name) => [name, supportedRange(name)]);
  expect(root.peerDependencies).toEqual(Object.fromEntries(ranges));
});

const ownDependencies = root.dependencies ?? {};

test("the other dependencies are what the component and the command-line tool import", () => {
  const imported = importedBy("index.ts", "components", "client", "core", "cli").filter(
    (name) => !(name in SUPPORTED_PULUMI_PACKAGES),
  );
  // @commander-js/extra-typings only adds types to commander.
  expect(Object.keys(ownDependencies)).toEqual([...imported, "commander"].sort());
});

test("the development dependencies are the pinned Pulumi packages, and what scripts and tests import", () => {
  const others = importedBy("components", "policy", "scripts", "examples", "tests");
  const imported = others.filter((name) => name !== root.name && !(name in ownDependencies));
  const used = [...imported, ...Object.keys(UNIMPORTED)];
  expect(named(root.devDependencies).sort()).toEqual(
    used.filter((name) => !name.startsWith("@types/")).sort(),
  );
});

test("the lab's dependencies are what only the lab imports", () => {
  const outside = new Set([...named(root.dependencies), ...named(root.devDependencies)]);
  const imported = importedBy("lab").filter((name) => !outside.has(name));
  expect(named(lab.devDependencies).sort()).toEqual(imported);
  expect(lab.dependencies).toBeUndefined();
});

test.each([
  ["the root", root, ["jest", "node"]],
  ["the lab", lab, []],
])("%s has types of its own packages alone", (_, { devDependencies }, others) => {
  const typed = Object.keys(devDependencies).flatMap((name) => /^@types\/(.*)$/.exec(name)?.[1] ?? []);
  expect(typed.filter((name) => !(name in devDependencies) && !(others as string[]).includes(name))).toEqual(
    [],
  );
});

// The lab reads the versions of its plugins from these pins.
test("every other version is pinned, as `npm install --save-exact` does it", () => {
  const versions = [ownDependencies, root.devDependencies, lab.devDependencies].flatMap((packages) =>
    Object.values(packages ?? {}),
  );
  for (const version of versions) expect(version).toMatch(/^(npm:[\w-]+@)?\d+\.\d+\.\d+$/);
});
