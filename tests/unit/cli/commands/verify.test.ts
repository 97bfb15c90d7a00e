import { runVerify, verify } from "../../../../cli/commands/verify.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { differing, report, stackExport } from "../verify/cluster.ts";
import { capturedOutput, fakeControllers, forEachController } from "./fakeControllers.ts";

jest.mock("node:timers/promises");

const printed = capturedOutput();
const HASH = { revision: 10, compactRevision: 0, hash: 1 };
const SAME_HASHES = forEachController(HASH);

async function run(
  args: string[],
  answer = report(),
  state = JSON.stringify(stackExport()),
  hashes = SAME_HASHES,
) {
  const controllers = fakeControllers([], {}, {}, {}).map((controller) => ({
    ...controller,
    ask: (async (request) =>
      request === "check"
        ? answer
        : request === "hash-data"
          ? { hashes, failures: {} }
          : controller.ask("status")) as StackController["ask"],
  }));
  const google = { read: async () => undefined, storage: { list: async () => [] } };
  return runVerify(verify.parse(args)[0], readStackExport(state), controllers, google, async () => []);
}

const OLD_VERSION = differing("version", "wrong-version", "etcd server", "3.4.10", "3.4.9");

test("exits with code 0 without drift, and 1 with drift, whose fix names the stack", async () => {
  expect(await run([])).toBe(0);
  expect(await run(["-s", "dev"], OLD_VERSION)).toBe(1);
  expect(printed()).toContain("pulumi up --replace '**::member-0-install' --stack dev\n");
});

test("exits with code 1 if a member's data has another hash", async () => {
  expect(await run([], undefined, undefined, { ...SAME_HASHES, "controller-1": { ...HASH, hash: 2 } })).toBe(
    1,
  );
  expect(printed()).toMatch(/^same data +ok +DRIFT +ok$/m);
});

test("prints JSON for machines", async () => {
  await run(["--format", "json"], OLD_VERSION);
  expect(JSON.parse(printed())).toMatchObject({
    controllers: ["controller-0", "controller-1", "controller-2"],
    hasDrift: true,
    findings: [0, 1, 2].map((index) => ({
      id: "wrong-version",
      where: `controller-${index}`,
      check: "version",
    })),
  });
});

test("a stack without a cluster cannot be compared", () =>
  expect(run([], undefined, "{}")).rejects.toThrow("has no controllers"));

test("--expiry-days takes a whole number of days", async () => {
  expect(await run(["--expiry-days", "20000"])).toBe(1);
  expect(printed()).toContain("cluster: certificate kubernetes\n");
  for (const bad of ["-1", "x", "1.5"]) {
    await expect(run([`--expiry-days=${bad}`])).rejects.toThrow(`--expiry-days: got ${bad};`);
  }
});
