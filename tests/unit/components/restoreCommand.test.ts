import { parsePhase } from "../../../core/node/phases";
import { build } from "./build";

const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";

test("all members get one revision, from a time that later runs keep", async () => {
  const before = Date.now();
  const graph = await build({ restoreFrom });
  const began = graph.byType(":Stash").find(({ name }) => name.endsWith("-began"));
  const revisions = graph
    .byType(":Command")
    .filter(({ name }) => name.includes("-restore-"))
    .map(({ inputs }) => parsePhase("restore", String(inputs.create))?.revision);
  expect(began?.inputs.input).toBeGreaterThanOrEqual(before);
  expect(revisions).toEqual(Array(3).fill(`${began?.inputs.input}000`));
  expect(graph.optionsOf(began?.name ?? "").ignoreChanges).toEqual(["input"]);
  expect(graph.warnings).toContainEqual(expect.stringContaining("3.4.10 cannot bump revisions"));
});
