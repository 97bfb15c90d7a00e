import { build } from "../build.ts";

const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";

// Under `--continue-on-error`, Pulumi would go on with the controllers on which the phase has succeeded.
test.each([
  ["install", /-(restore|bootstrap|converge)/],
  ["restore", /-(bootstrap|converge)/],
])(
  "if a restore's %s phase fails on one controller, no controller gets a later phase",
  async (phase, later) => {
    const graph = await build({ restoreFrom }, {}, undefined, {
      mayFail: true,
      step: ({ name }) => (name.startsWith(`member-1-${phase}`) ? "failed" : undefined),
    });
    expect(graph.error).toMatch(new RegExp(`a controller's ${phase} phase.*No member was started`));
    expect(graph.byType(":Command").flatMap(({ name }) => (later.test(name) ? [name] : []))).toEqual([]);
  },
);
