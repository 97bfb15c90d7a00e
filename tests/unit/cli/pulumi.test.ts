import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runPulumi } from "../../../cli/pulumi.ts";

test("settings that change what we parse do not reach Pulumi, but their other options do", async () => {
  const bin = mkdtempSync(join(tmpdir(), "etcd-pulumi-"));
  writeFileSync(join(bin, "pulumi"), "#!/bin/sh\nexec /usr/bin/env\n", { mode: 0o755 });
  const env = {
    PATH: bin,
    PULUMI_OPTION_COLOR: "always",
    PULUMI_OPTION_JSON: "true",
    PULUMI_OPTION_OUTPUT: "json",
    PULUMI_OPTION_PARALLEL: "4",
    PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "true",
    PULUMI_OPTION_SUPPRESS_OUTPUTS: "true",
    PULUMI_OPTION_SHOW_SECRETS: "true",
    PULUMI_OPTION_SHOW_SAMES: "true",
    PULUMI_OPTION_SHOW_REPLACEMENT_STEPS: "true",
    PULUMI_OPTION_DIFF: "true",
    PULUMI_OPTION_FILE: "state.json",
    PULUMI_OPTION_VERSION: "1",
    PULUMI_OPTION_ALL: "true",
    PULUMI_OPTION_RUN_PROGRAM: "true",
    PULUMI_RUN_PROGRAM: "true",
  };
  const { stdout } = await runPulumi({}, ["up"], { env });
  rmSync(bin, { recursive: true });
  expect(stdout).not.toMatch(/STREAMING|RUN_PROGRAM/);
  expect(stdout.match(/(?<=^PULUMI_OPTION_).*/gm)?.sort()).toEqual(["COLOR=never", "PARALLEL=4"]);
});
