import { STOPPED_TITLE } from "../../../../core/plan/messages.ts";
import { build } from "../build.ts";
import { CLOUD } from "../mocks.ts";

test.each(["controller-2-host-key", "etcd-deploy-key", "etcd-pki-ca-1", "etcd-pki-controller-2"])(
  "a run whose --target leaves out the new resource %s fails, and the error gives the fix",
  async (name) => {
    const { error } = await build({}, undefined, CLOUD, {
      mayFail: true,
      step: (resource) => (resource.name === name ? "left-out" : undefined),
    });
    expect(error).toBe(
      `${STOPPED_TITLE}\n${name} does not exist yet, and --target or --exclude keeps Pulumi from creating it. ` +
        "Run `pulumi up` without these flags",
    );
  },
);
