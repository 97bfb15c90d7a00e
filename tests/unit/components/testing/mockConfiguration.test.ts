import * as pulumi from "@pulumi/pulumi";
import { isConfigSecret } from "../../../../components/engine/configSecrets.ts";
import { runWithMocks } from "../../../../components/testing/runWithMocks.ts";

test("keys without a namespace get the project's, other values become JSON, and only secrets are secret", async () => {
  const program = () => {
    new pulumi.ComponentResource("a:b:Group", "group");
    const values = pulumi.runtime.allConfig();
    return { values, secretKeys: Object.keys(values).filter(isConfigSecret) };
  };
  const { outputs } = await runWithMocks(program, {
    project: "platform",
    config: { region: "us-east1", controllerCount: 5, "gcp:project": "p" },
    secrets: { caPrivateKeys: { "ca-1": "KEY" }, "gcp:accessToken": "token" },
  });
  expect(outputs).toEqual({
    values: {
      "platform:region": "us-east1",
      "platform:controllerCount": "5",
      "gcp:project": "p",
      "platform:caPrivateKeys": '{"ca-1":"KEY"}',
      "gcp:accessToken": "token",
    },
    secretKeys: ["platform:caPrivateKeys", "gcp:accessToken"],
  });
});
