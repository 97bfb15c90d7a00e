import { CONDITIONS_URL, type Conditions } from "../../api/conditions/conditions.ts";
import { API_URL, request } from "./api.ts";
import { LabError } from "./labError.ts";

/** Reads the simulated conditions. @throws LabError if the API does not respond. */
export function readConditions(): Promise<Conditions> {
  return ask([]);
}

/** Changes some of the conditions and returns all. @throws LabError when the API does not respond. */
export function changeConditions(change: Partial<Conditions>): Promise<Conditions> {
  return ask(["-X", "PATCH", "-H", "Content-Type: application/json", "-d", JSON.stringify(change)]);
}

async function ask(flags: readonly string[]): Promise<Conditions> {
  const answer = await request(["-f", ...flags], API_URL + CONDITIONS_URL);
  if (answer === undefined) throw new LabError("the lab's API does not respond; see `lab logs`");
  return JSON.parse(answer) as Conditions;
}

/** Returns a line for each condition that differs from the default. */
export function describeConditions({ latency, stockouts, constraints }: Conditions): string[] {
  return [
    ...(latency === "none" ? [] : [`operations take as long as on Google Cloud`]),
    ...stockouts.map(({ zone, family }) => `no capacity in ${zone}${family ? ` for ${family}` : ""}`),
    ...constraints.map((constraint) => `${constraint} is enforced`),
  ];
}
