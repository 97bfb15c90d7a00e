import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { foreground } from "../../../commands/shared/foreground.ts";
import { labPath } from "../../../commands/shared/paths.ts";
import { runPulumi } from "../../../commands/shared/pulumi.ts";
import { runQuietly } from "../../../commands/shared/quietRun.ts";

jest.mock("../../../commands/shared/paths", () => ({ labPath: jest.fn() }));
jest.mock("../../../commands/shared/pulumi", () => ({ runPulumi: jest.fn() }));

const PROGRESS = `Updating (lab):
 +  gcp:compute:Address controller-0 created (0.24s)
 +  gcp:compute:Instance controller-0 creating (0s)
 +  gcp:compute:Instance controller-0 created (5s)
 +  command:remote:Command member-0-install created (9s)
 +  command:remote:Command member-0-bootstrap created (4s)
`;

const dir = mkdtempSync(join(tmpdir(), "quiet-run-"));
const log = join(dir, "start.log");
afterAll(() => rmSync(dir, { recursive: true }));
afterEach(() => jest.restoreAllMocks());

/** Runs a shell script in place of the engine. */
async function run(script: string, killed?: AbortSignal) {
  jest.mocked(labPath).mockReturnValue(log);
  jest
    .mocked(runPulumi)
    .mockImplementation((_, onLine) => foreground(["sh", "-c", script], process.env, onLine));
  const stdout = jest.spyOn(console, "log").mockImplementation();
  const stderr = jest.spyOn(console, "error").mockImplementation();
  const status = await runQuietly(["up"], killed);
  return { status, stdout: stdout.mock.calls.flat(), stderr: stderr.mock.calls.join("\n") };
}

test("a run shows only the main steps, and keeps everything in the log", async () => {
  const output = `${PROGRESS}Diagnostics:\n    warning: sshReach\n`;
  expect(await run(`printf %s '${output}'`)).toEqual({
    status: 0,
    stdout: [
      expect.stringContaining(log),
      "  controller-0 created (5s)",
      "  member-0-bootstrap created (4s)",
    ],
    stderr: "",
  });
  expect(readFileSync(log, "utf8")).toBe(output);
});

test("a failed run shows all of its diagnostics", async () => {
  const diagnostics = `Diagnostics:\n    error: no capacity\n${"    a line of the journal\n".repeat(30)}`;
  const { status, stderr } = await run(`printf %s '${PROGRESS}${diagnostics}'; exit 255`);
  expect([status, stderr]).toEqual([255, expect.stringContaining(diagnostics)]);
  expect(stderr).not.toContain("creating");
});

test("a run that fails without diagnostics shows its last lines, even an unfinished one on stderr", async () => {
  const { status, stderr } = await run("printf 'error: the stack is locked' >&2; exit 1");
  expect([status, stderr]).toEqual([1, expect.stringMatching(/the stack is locked\n.*start\.log$/)]);
});

test("a run that its caller has killed leaves the explanation to the caller", async () => {
  expect(await run("echo creating; kill -KILL $$", AbortSignal.abort())).toMatchObject({
    status: 137,
    stderr: "",
  });
});
