import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { build } from "../build.ts";
import { CLOUD, type Scenario } from "../mocks.ts";

const SETTINGS = {
  etcdVersion: "3.5.33",
  restoreFrom: "gs://my-backups/20260131T120000Z-controller-1-3.5.33.db",
};

/** Runs the program with phases that each print a warning with their own name. */
async function warningsOf(ageMs: number, { isPreview = false, failing = "", loginText = "" } = {}) {
  const attachedTo = new Set<unknown>();
  const step: Scenario["step"] = ({ type, name }) => {
    jest.mocked(pulumi.log.warn).mockImplementation(async (text, resource) => {
      if (text.includes("from phase")) attachedTo.add(resource?.constructor);
    });
    if (name === failing) return "failed";
    // A controller prints whole seconds.
    const time = new Date(Date.now() - ageMs).toISOString().replace(/\.\d+/, "");
    const phase = name.replace(/(?<=restore).*/, "");
    const host = `controller-${/^member-(\d)/.exec(name)?.[1] ?? 0}`;
    const lines = [`WARNING at ${time}: from phase ${phase}`, "progress from phase"];
    const stderr = loginText + lines.map((line) => `etcd-node: ${host}: phase: ${line}`).join("\n");
    return type.endsWith(":Command") ? { stderr } : undefined;
  };
  const graph = await build(SETTINGS, undefined, CLOUD, { step, isPreview, mayFail: failing !== "" });
  return { warnings: graph.warnings.filter((text) => text.includes("from phase")).sort(), attachedTo };
}

afterEach(() => jest.restoreAllMocks());

test.each(["", "a login message without a newline"])(
  "every phase's warning is attached to the cluster and names its controller, after %j",
  async (loginText) => {
    const { warnings, attachedTo } = await warningsOf(0, { loginText });
    expect(warnings).toEqual([
      "controller-0: from phase etcd-membership",
      ...[0, 1, 2].flatMap((index) =>
        ["bootstrap", "converge", "install", "restore"].map(
          (phase) => `controller-${index}: from phase member-${index}-${phase}`,
        ),
      ),
    ]);
    expect([...attachedTo]).toEqual([EtcdCluster]);
  },
);

test("a warning appears although a later phase fails", async () => {
  const { warnings } = await warningsOf(0, { failing: "member-1-converge" });
  expect(warnings).toContain("controller-0: from phase member-0-converge");
});

test("neither a later run nor a preview repeats the warnings in the state", async () => {
  expect((await warningsOf(3_600_000)).warnings).toEqual([]);
  expect((await warningsOf(0, { isPreview: true })).warnings).toEqual([]);
});
