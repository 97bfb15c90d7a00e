import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "@swc/core";

// Converts the compiled package in dist/ to CommonJS, because Jest cannot load an ES module in a user's test by default.

const DIST = join(import.meta.dirname, "../dist");

/** tsc leaves the sources' extension in type declarations, and in the paths that are passed to `require`. */
const SOURCE_PATH = /"(\.\.?\/[\w./]+)\.ts"/g;

function asCommonJs(code: string): string {
  // Without the annotation, an ES module could not import the package's exports by name.
  const module = { type: "commonjs", exportInteropAnnotation: true } as const;
  // Every team commits the tarball, so this drops the comments, and nothing else. The type declarations keep theirs.
  const minify = { compress: false, mangle: false, format: { comments: false } } as const;
  return transformSync(code, { module, jsc: { target: "esnext", minify } }).code;
}

for (const file of globSync("**/*.{js,d.ts}", { cwd: DIST })) {
  const path = join(DIST, file);
  const code = readFileSync(path, "utf8").replace(SOURCE_PATH, '"$1.js"');
  writeFileSync(path, file.endsWith(".js") ? asCommonJs(code) : code);
}
writeFileSync(join(DIST, "package.json"), '{ "type": "commonjs" }\n');
