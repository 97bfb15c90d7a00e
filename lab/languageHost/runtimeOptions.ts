/** What the `runtime.options` of Pulumi.yaml add to the process that runs the program. */
export interface RuntimeOptions {
  readonly nodeArgs: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

const TYPES = { typescript: "boolean", tsconfig: "string", nodeargs: "string", production: "boolean" };
const PACKAGE_MANAGERS: readonly unknown[] = ["auto", "npm", "yarn", "pnpm", "bun"];

/** @throws Error for a value that Pulumi's host rejects, or that the lab cannot apply. */
export function runtimeOptions(options: Readonly<Record<string, unknown>>): RuntimeOptions {
  const invalid = (name: string, expected: string): Error =>
    new Error(`runtime option ${name}: got ${JSON.stringify(options[name])}, expected ${expected}`);
  for (const [name, type] of Object.entries(TYPES))
    if (name in options && typeof options[name] !== type) throw invalid(name, `a ${type}`);
  const { typescript = true, tsconfig, nodeargs = "", packagemanager = "auto" } = options;
  if (!PACKAGE_MANAGERS.includes(packagemanager))
    throw invalid("packagemanager", `one of ${PACKAGE_MANAGERS.join(", ")}`);
  if (/["'\\#]/.test(String(nodeargs)))
    throw invalid("nodeargs", "plain words, because the lab does not implement quoting");
  return {
    nodeArgs: String(nodeargs).match(/\S+/g) ?? [],
    env: {
      ...(typescript ? { PULUMI_NODEJS_TYPESCRIPT: "true" } : {}),
      ...(tsconfig ? { PULUMI_NODEJS_TSCONFIG_PATH: String(tsconfig) } : {}),
    },
  };
}
