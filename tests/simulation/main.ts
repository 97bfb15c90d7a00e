import { parseArgs } from "node:util";
import { scenariosOf } from "./changes.ts";
import { stopPython } from "./phases.ts";
import { sample, searchAll } from "./search.ts";

// `npm run simulate`: the longer run. docs/develop/simulation.md describes the options.

const { values: options } = parseArgs({
  options: {
    change: { type: "string", default: "" },
    members: { type: "string", default: "1,3" },
    "early-faults": { type: "string", default: "0" },
    faults: { type: "string", default: "2" },
    kills: { type: "string", default: "1" },
    runs: { type: "string", default: "1" },
    sample: { type: "string" },
    seed: { type: "string", default: "1" },
  },
});

async function main(): Promise<void> {
  const bounds = {
    earlyFaults: Number(options["early-faults"]),
    faults: Number(options.faults),
    kills: Number(options.kills),
    runs: Number(options.runs),
  };
  let total = 0;
  const scenarios = options.members.split(",").flatMap((size) => scenariosOf(Number(size)));
  for (const scenario of scenarios.filter(({ name }) => name.includes(options.change))) {
    const { states, failures } = await (options.sample
      ? sample(scenario, bounds, Number(options.sample), Number(options.seed))
      : searchAll(scenario, bounds));
    total += states;
    console.log([`${scenario.name}: ${states} states`, ...failures].join("\n"));
    if (failures.length > 0) process.exitCode = 1;
  }
  console.log(`${total} states in all`);
}

void main().finally(stopPython);
