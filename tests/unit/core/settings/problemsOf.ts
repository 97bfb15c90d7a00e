import { SettingsError } from "../../../../core/settings/index.ts";
import { parseSettings } from "./parsed.ts";

/** The error lines for a stack's settings, or none if they are valid. */
export function problemsOf(raw: Readonly<Record<string, string>>): readonly string[] {
  try {
    parseSettings(raw);
    return [];
  } catch (error) {
    if (error instanceof SettingsError) return error.problems;
    throw error;
  }
}
