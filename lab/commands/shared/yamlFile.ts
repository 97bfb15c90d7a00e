import { readFileSync } from "node:fs";
import { type ParseOptions, parse, type SchemaOptions, YAMLParseError } from "yaml";
import { LabError } from "./labError.ts";

/** @throws LabError with the file's name, which the parser's own error lacks, if the file is not valid YAML. */
export function readYaml(file: string, options: ParseOptions & SchemaOptions = {}): unknown {
  try {
    return parse(readFileSync(file, "utf8"), options);
  } catch (error) {
    if (!(error instanceof YAMLParseError)) throw error;
    throw new LabError(`${file} is not valid YAML: ${error.message.trimEnd()}`);
  }
}
