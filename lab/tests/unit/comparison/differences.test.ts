import { differencesBetween } from "../../comparison/differences.ts";
import type { Observed } from "../../comparison/side.ts";
import { UNKNOWN } from "../../conformance/harness/wire.ts";

const REFUSED = "the lab does not support changing description in place";

test.each<[string, Observed, Observed]>([
  ["plans something else", { plan: "no change" }, { plan: "replace" }],
  [
    "refuses what it did not plan as the provider does",
    { plan: "update", error: REFUSED },
    { plan: "replace" },
  ],
  ["succeeds where the provider fails", {}, { error: "Error 400" }],
  ["fails where the provider succeeds", { error: "Error 400" }, {}],
  ["takes another failure for a missing resource", { error: "not found" }, { error: "Error 400" }],
  ["keeps a VM running", { stopsVm: false }, { stopsVm: true }],
  ["leaves out a change", { cloud: {} }, { cloud: { size: 60 } }],
  ["knows more in a preview", { preview: { tags: ["a"] } }, { preview: { tags: UNKNOWN } }],
  ["empties a label", { cloud: { "labels.env": "" } }, { cloud: {} }],
  ["builds another ID", { outputs: { id: "zones/a/vm" } }, { outputs: { id: "projects/p/zones/a/vm" } }],
  [
    "hides a copy of the host key",
    { outputs: {} },
    { outputs: { metadataStartupScript: "<startup script>" } },
  ],
  ["has nothing left to do", { nextPlan: "no change" }, { nextPlan: "update" }],
])("a stand-in differs if it %s", (_, standIn, provider) => {
  expect(differencesBetween(standIn, provider)).toHaveLength(1);
});

test.each<[string, Observed, Observed]>([
  ["has fewer outputs", { outputs: { name: "a" } }, { outputs: { name: "a", size: 60 } }],
  [
    "refuses an update that it has planned",
    { plan: "update", error: REFUSED },
    { plan: "update", cloud: { size: 60 } },
  ],
  ["has another fingerprint", { outputs: { labelFingerprint: "a" } }, { outputs: { labelFingerprint: "b" } }],
])("a stand-in does not differ if it %s", (_, standIn, provider) => {
  expect(differencesBetween(standIn, provider)).toEqual([]);
});
