import { controllersOf } from "../../../../core/etcd/topology.ts";
import { declaredSettings } from "../../../../core/plan/changes.ts";
import { lastRunOf } from "../../../../core/plan/lastRun.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { vmFingerprint } from "../../../../core/plan/vmShape.ts";
import { runningCluster, settingsOf, withVm } from "./cases.ts";

const SHORT = "projects/debian-cloud/global/images/family/debian-12";
const URL = `https://www.googleapis.com/compute/v1/${SHORT}`;

/** A cluster of format 9ceef1f, with the image as it was written in its fingerprints and outputs. */
function createdWith(image: string) {
  const settings = { ...settingsOf(), image };
  const last = lastRunOf({ settings: declaredSettings(settings), vmFingerprints: { any: "any" } });
  const running = runningCluster();
  return controllersOf(settings).reduce(
    (observed, controller) =>
      withVm(observed, controller.index, { fingerprint: vmFingerprint(settings, controller) }),
    { ...running, last: { ...running.last, settings: last?.settings ?? {} } },
  );
}

test.each([
  [SHORT, URL],
  [URL, URL],
  [URL, SHORT],
])("nothing changes from the image %s to %s", (before, image) => {
  const plan = planOf(createdWith(before), settingsOf({ image }));
  expect(plan.changes).toEqual([]);
  expect(plan.controllers.map(({ expectsStop }) => expectsStop)).toEqual([false, false, false]);
});

test("a larger data disk stops no VM whose fingerprint has the image's URL", () => {
  const plan = planOf(createdWith(URL), settingsOf({ image: URL, dataDiskSizeGb: "100" }));
  expect(plan.controllers[0]).toMatchObject({ isChanged: true, expectsStop: false });
});

test("another image is still a change", () => {
  const plan = planOf(createdWith(URL), settingsOf({ image: URL.replace("12", "13") }));
  expect(plan.controllers[0]).toMatchObject({ expectsStop: true });
});
