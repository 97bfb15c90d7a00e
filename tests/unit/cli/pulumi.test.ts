import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runPulumi } from "../../../cli/pulumi";

test("the user's colours and output format do not reach Pulumi, but their other options do", async () => {
  const bin = mkdtempSync(join(tmpdir(), "etcd-pulumi-"));
  writeFileSync(join(bin, "pulumi"), "#!/bin/sh\nexec /usr/bin/env\n", { mode: 0o755 });
  const env = {
    PATH: bin,
    PULUMI_OPTION_COLOR: "always",
    PULUMI_OPTION_JSON: "true",
    PULUMI_OPTION_OUTPUT: "json",
    PULUMI_OPTION_PARALLEL: "4",
  };
  const { stdout } = await runPulumi({}, ["up"], { env });
  rmSync(bin, { recursive: true });
  expect(stdout.match(/(?<=^PULUMI_OPTION_).*/gm)?.sort()).toEqual(["COLOR=never", "PARALLEL=4"]);
});
