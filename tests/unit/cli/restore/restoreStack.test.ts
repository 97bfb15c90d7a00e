import { runPulumi } from "../../../../cli/pulumi.ts";
import { pulumiStack } from "../../../../cli/restore/restoreStack.ts";
import { ENDED_EARLY } from "../../../../core/plan/messages.ts";
import { CONFIRMED_BACKUP_VARIABLE } from "../../../../core/plan/restore.ts";
import { captureOutput } from "../../../captureOutput.ts";
import { ROOT } from "../../repository.ts";
import { preview, stack } from "../guard/steps.ts";
import { OLD } from "./world.ts";

jest.mock("../../../../cli/pulumi", () => ({ pulumi: () => "test\n", runPulumi: jest.fn() }));

// Without a refresh, the preview would not show what the `up` is about to do to lost or changed VMs and disks.
test("a restore's preview refreshes the state, as its `up` does", async () => {
  const stdout = JSON.stringify(preview([stack()]));
  const run = jest.mocked(runPulumi).mockResolvedValue({ exitCode: 0, stdout, stderr: "" });
  const restoreStack = pulumiStack({ cwd: ROOT }, new AbortController().signal);
  await restoreStack.preview("restoreFrom", OLD);
  await restoreStack.up(OLD, []);
  expect(run.mock.calls.map(([, words]) => words)).toEqual([
    expect.arrayContaining(["preview", "--refresh", "--show-sames", `--config=restoreFrom=${OLD}`]),
    expect.arrayContaining(["up", "--refresh"]),
  ]);
});

test("the command gives its consent only in the environment of its own `up`", async () => {
  const run = jest.mocked(runPulumi).mockClear().mockResolvedValue({ exitCode: 0, stdout: "", stderr: "" });
  await pulumiStack({ cwd: ROOT }, new AbortController().signal).up(OLD, []);
  const [, words, options] = run.mock.calls[0] ?? [];
  expect(options?.env).toMatchObject({ PATH: process.env.PATH, [CONFIRMED_BACKUP_VARIABLE]: OLD });
  expect(words?.join()).not.toContain(OLD);
  expect(process.env[CONFIRMED_BACKUP_VARIABLE]).toBeUndefined();
});

test("a failed preview keeps its steps, which say what is protected", async () => {
  const stdout = JSON.stringify(preview([stack()], { severity: "error", message: "error: it failed\n" }));
  jest.mocked(runPulumi).mockResolvedValue({ exitCode: 1, stdout, stderr: "" });
  const restoreStack = pulumiStack({ cwd: ROOT }, new AbortController().signal);
  await expect(restoreStack.preview("restoreFrom", OLD)).rejects.toMatchObject({
    message: "it failed",
    preview: { steps: [stack()] },
  });
});

test("a failed preview says why the program has ended early", async () => {
  const diagnostics = [
    { severity: "info#err", message: "noise\n" },
    { severity: "info#err", message: `${ENDED_EARLY} the reason\n` },
    { severity: "error", message: "error: it failed\n" },
  ];
  jest
    .mocked(runPulumi)
    .mockResolvedValue({ exitCode: 1, stdout: JSON.stringify({ diagnostics }), stderr: "" });
  const restoreStack = pulumiStack({ cwd: ROOT }, new AbortController().signal);
  await expect(restoreStack.preview("restoreFrom", OLD)).rejects.toThrow(/^.* the reason\nit failed$/);
});

test("each warning of `up` is printed once, including those of an attempt that failed and was retried", async () => {
  const ended = (exitCode: number, ...warnings: string[]) => ({
    exitCode,
    stdout: `Diagnostics:\n  etcd-on-gce:index:EtcdCluster (etcd):\n${warnings.map((text) => `    warning: ${text}\n`).join("")}`,
    stderr: "",
  });
  jest
    .mocked(runPulumi)
    .mockResolvedValueOnce(ended(1, "controller-0: first", "both"))
    .mockResolvedValueOnce(ended(0, "both", "controller-1: second"));
  const restoreStack = pulumiStack({ cwd: ROOT }, new AbortController().signal);
  const { stderr } = await captureOutput(() =>
    restoreStack.up(OLD, []).catch(() => restoreStack.up(OLD, [])),
  );
  expect(stderr).toBe("warning: controller-0: first\nwarning: both\nwarning: controller-1: second\n");
});

test("with --verbose, which shows Pulumi's own output, no warning is repeated", async () => {
  const stdout = "Diagnostics:\n  etcd-on-gce:index:EtcdCluster (etcd):\n    warning: controller-0: first\n";
  jest.mocked(runPulumi).mockResolvedValueOnce({ exitCode: 0, stdout, stderr: "" });
  const restoreStack = pulumiStack({ cwd: ROOT, verbose: true }, new AbortController().signal);
  expect((await captureOutput(() => restoreStack.up(OLD, []))).stderr).toBe("");
});
