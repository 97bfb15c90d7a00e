import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runPulumi } from "../../../cli/pulumi";

test("colours that the user has forced are turned off for Pulumi", async () => {
  const bin = mkdtempSync(join(tmpdir(), "etcd-pulumi-"));
  writeFileSync(join(bin, "pulumi"), '#!/bin/sh\necho "$PULUMI_OPTION_COLOR"\n', { mode: 0o755 });
  const { stdout } = await runPulumi({}, ["up"], { env: { PATH: bin, PULUMI_OPTION_COLOR: "always" } });
  rmSync(bin, { recursive: true });
  expect(stdout).toBe("never\n");
});
