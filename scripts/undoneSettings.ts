// Prints the settings that were deployed by hand and that this checkout would undo, as JSON for require-merged.sh. It
// reads the stack's secrets, so it must never print a value.
//
// usage: undoneSettings.ts STACK

import { findProject } from "../cli/stack/projectFiles.ts";
import { readDeployments, readOwnConfig } from "../cli/workflows/deployments.ts";
import { type Comparison, compareSettings, notChecked } from "../cli/workflows/undoneSettings.ts";

function comparisonFor(stack: string): Comparison {
  try {
    const deployments = readDeployments({ stack });
    if (!deployments) return notChecked("the stack's history has no update by GitHub yet");
    return compareSettings(deployments, readOwnConfig({ stack }), findProject()?.name ?? "");
  } catch (error) {
    return notChecked((error as Error).message);
  }
}

const [stack = ""] = process.argv.slice(2);
console.log(JSON.stringify(comparisonFor(stack)));
