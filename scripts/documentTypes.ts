import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SETTINGS } from "../core/settings/index.ts";
import type { Setting } from "../core/settings/kinds.ts";
import { OUTPUT_RULES } from "../core/settings/outputRules.ts";

// Adds each setting's description to the package's type declarations as a doc comment, so that editors show it.

const FOLDER = join(import.meta.dirname, "../dist/core/settings");

for (const file of readdirSync(FOLDER).filter((name) => name.endsWith(".d.ts"))) {
  const path = join(FOLDER, file);
  const documented = readFileSync(path, "utf8").replace(
    /^ {4}(\w+): .*\bSetting</gm,
    (line, name: string) => {
      const setting = (SETTINGS as Record<string, Setting>)[name];
      if (!setting) return line;
      const text = setting.output
        ? `${setting.description} ${OUTPUT_RULES[setting.output]}`
        : setting.description;
      return `    /**\n     * ${text}\n     *\n     * @default ${JSON.stringify(setting.default)}\n     */\n${line}`;
    },
  );
  writeFileSync(path, documented);
}
