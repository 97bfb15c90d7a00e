import { STOPPED_TITLE } from "../../../../core/plan/messages.ts";
import { build } from "../build.ts";
import { CLOUD, type Step } from "../mocks.ts";

// Newer versions of Pulumi leave the outputs of a resource that is left out unknown, like those of one that has failed.
describe.each<Step>(["left-out", "failed"])("with the outputs of a resource that is %s", (step) => {
  test.each(["controller-2-host-key", "etcd-deploy-key", "etcd-pki-ca-1", "etcd-pki-controller-2"])(
    "a run whose --target leaves out the new resource %s fails, and the error gives the fix",
    async (name) => {
      const { error } = await build({}, undefined, CLOUD, {
        mayFail: true,
        step: (resource) => (resource.name === name ? step : undefined),
      });
      expect(error).toBe(
        `${STOPPED_TITLE}\nA step has failed under --continue-on-error, or --target or --exclude keeps Pulumi from ` +
          `creating ${name}. The resources that depend on it were not changed. Fix any error above, and run ` +
          "`pulumi up` without these flags. If this was `pulumi destroy` or `pulumi refresh`, run it again without " +
          "--run-program and PULUMI_RUN_PROGRAM instead.",
      );
    },
  );
});
