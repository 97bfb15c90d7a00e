import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { parseConfig } from "../../../../plugins/gcp/config.ts";

test.each(["", "examples/own-program/"])(
  "the stand-in accepts the settings of %sPulumi.lab.yaml",
  (folder) => {
    const file = join(import.meta.dirname, "../../../../..", folder, "Pulumi.lab.yaml");
    const { config } = parse(readFileSync(file, "utf8")) as { config: Record<string, unknown> };
    const settings = Object.entries(config).flatMap(([key, value]) =>
      key.startsWith("gcp:") ? [[key.slice("gcp:".length), String(value)]] : [],
    );
    expect(parseConfig(Object.fromEntries(settings))).toMatchObject({
      accessToken: "/dev/null/lab",
      iamEndpoint: expect.stringMatching(/^http:\/\/127\.0\.0\.1:/),
    });
  },
);

test("it rejects a missing lab endpoint, and settings that it does not support", () => {
  const settings = {
    project: "p",
    accessToken: "t",
    computeCustomEndpoint: "http://127.0.0.1:9/compute/v1/",
  };
  expect(() => parseConfig({ ...settings, computeCustomEndpoint: "" })).toThrow(
    "gcp:computeCustomEndpoint is not set",
  );
  expect(() => parseConfig({ ...settings, defaultLabels: "{}" })).toThrow(
    "the lab does not support gcp:defaultLabels",
  );
});
