import { endRun } from "../../../components/endRun";
import { EtcdCluster } from "../../../components/etcdCluster";
import { STOPPED_TITLE } from "../../../core/plan/messages";
import { CLOUD, graphOf } from "./mocks";

// The real endRun never returns. This one does, so that the program can finish.
jest.mock("../../../components/endRun", () => ({ endRun: jest.fn(async () => "") }));
beforeEach(() => (endRun as jest.Mock).mockClear());

test.each(["controller-2-host-key", "etcd-deploy-key", "etcd-pki-ca-1", "etcd-pki-controller-2"])(
  "a run whose --target leaves out the new resource %s fails, and the error gives the fix",
  async (name) => {
    await graphOf(() => new EtcdCluster("etcd"), {}, CLOUD, name);
    expect(new Set((endRun as jest.Mock).mock.calls.flat())).toEqual(
      new Set([
        `${STOPPED_TITLE}\n${name} does not exist yet, and --target or --exclude keeps Pulumi from creating it. ` +
          "Run `pulumi up` without these flags",
      ]),
    );
  },
);
