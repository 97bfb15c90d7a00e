import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { NOTHING, type Raw, runningCluster, settingsOf, withControllers } from "./cases.ts";

const OWN = "etcd-controller@p.iam.gserviceaccount.com";
const OTHER = "vms@p.iam.gserviceaccount.com";

const refusals = (observed: Observed, raw: Raw) => planOf(observed, settingsOf(raw)).refusals;
const REFUSED = [expect.stringMatching(/^serviceAccountEmail: .*this run would delete/)];

/** The cluster, as it is after a first run that failed. */
const withoutOutputs = (observed: Observed): Observed => ({ ...observed, last: undefined });

test("naming the account that the stack has created is refused, because the run would delete it", () => {
  expect(refusals(runningCluster(), { serviceAccountEmail: OWN })).toEqual([
    `serviceAccountEmail: got "${OWN}", but this stack has created that account, and this run would delete it, ` +
      "because serviceAccountEmail is set; remove serviceAccountEmail to keep the account, or name one that you have created yourself. " +
      "If you have taken the account out of this stack, run `pulumi up` with another account first, and then name this one again",
  ]);
});

test("it is refused together with other changes to the VMs, and in any spelling", () => {
  const serviceAccountEmail = `serviceAccount:${OWN.replace("etcd", "ETCD")}`;
  expect(refusals(runningCluster(), { serviceAccountEmail, machineType: "e2-standard-4" })).toEqual(REFUSED);
});

test("it is refused if only a failed run has created the account", () => {
  expect(refusals(withoutOutputs(runningCluster()), { serviceAccountEmail: OWN })).toEqual(REFUSED);
  const { vm } = runningCluster().controllers["controller-0"] ?? {};
  const halfSwitched = withControllers(runningCluster({ serviceAccountEmail: OTHER }), {
    "controller-0": { vm },
  });
  expect(refusals(halfSwitched, { serviceAccountEmail: OWN })).toEqual(REFUSED);
});

test("it is refused in a project whose ID includes a domain", () => {
  const { last, ...rest } = runningCluster();
  const observed = { ...rest, last: { ...last, project: "example.com:p" } };
  const serviceAccountEmail = "etcd-controller@p.example.com.iam.gserviceaccount.com";
  expect(refusals(observed, { serviceAccountEmail })).toEqual(REFUSED);
});

test("the account cannot become the login account of OS Login in the run that deletes it", () => {
  expect(refusals(runningCluster(), { serviceAccountEmail: OTHER, osLoginServiceAccount: OWN })).toEqual([
    expect.stringMatching(/^osLoginServiceAccount: .*this run would delete/),
  ]);
});

test.each([
  ["another account", runningCluster(), OTHER],
  ["an account of that name in another project", runningCluster(), OWN.replace("@p.", "@p2.")],
  ["another cluster's account", runningCluster(), `blue-${OWN}`],
  ["the user's account of that name, for a new cluster", NOTHING, OWN],
  ["the user's account of that name, already in use", runningCluster({ serviceAccountEmail: OWN }), OWN],
  ["the same after a failed first run", withoutOutputs(runningCluster({ serviceAccountEmail: OWN })), OWN],
  [
    "the user's account of that name, in place of another",
    runningCluster({ serviceAccountEmail: OTHER }),
    OWN,
  ],
])("%s is accepted", (_what, observed, serviceAccountEmail) => {
  expect(refusals(observed, { serviceAccountEmail })).toEqual([]);
});
