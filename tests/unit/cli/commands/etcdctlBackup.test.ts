import { etcdctl } from "../../../../cli/commands/etcdctl.ts";
import { withContext } from "../../../../cli/restore/withContext.ts";
import { sshSession } from "../../../../cli/ssh/session.ts";
import { captureOutput } from "../../../captureOutput.ts";

jest.mock("../../../../cli/restore/withContext");
jest.mock("../../../../cli/ssh/session");
beforeEach(() => jest.clearAllMocks());

const ADDRESS = "gs://bucket/20260131T110000Z-controller-0-3.5.33.db";
const run = (words: string) => captureOutput(() => etcdctl.run(words.split(" ")));
const reached = () => ({
  backup: jest.mocked(withContext).mock.calls.length,
  cluster: jest.mocked(sshSession).mock.calls.length,
});

test.each([
  ["--backup= get key", "Give `latest`"],
  ["--backup  get key", "Give `latest`"],
  ["--backup get key", "Give `latest`"],
  ["--backup controller-0 get key", "Give `latest`"],
  ["--backup gs://bucket/ get key", "Give `latest`"],
  ["get key --backup latest", "--backup must come before"],
  ["get key --backup=", "--backup must come before"],
  ["get key --backup", "--backup must come before"],
  ["-w json --backup latest get key", "--backup must come before"],
  ["get --sort-by --backup latest", "--backup must come before"],
  [`get -- key --backup ${ADDRESS}`, "--backup must come before"],
  ["get -- key --backup=latest", "--backup must come before"],
  ["get -- key --backup ", "--backup must come before"],
  ["--backup latest --endpoints=10.240.0.10:2379 get key", "--endpoints cannot be used"],
  ["--backup latest get key --endpoints 10.240.0.10:2379", "--endpoints cannot be used"],
  ["--backup latest get key --endpoints=", "--endpoints cannot be used"],
  ["--backup latest get key -d example.com", "--discovery-srv cannot be used"],
  ["--backup latest snapshot save x.db", "gcloud storage cp"],
])("`%s` is refused", async (words, message) => {
  await expect(run(words)).rejects.toThrow(message);
  expect(reached()).toEqual({ backup: 0, cluster: 0 });
});

test.each(["--backup latest get key", `--backup=${ADDRESS} --on controller-1 get -- --endpoints`])(
  "`%s` reads the backup",
  async (words) => {
    await run(words);
    expect(reached()).toEqual({ backup: 1, cluster: 0 });
  },
);

test.each(["put key -- --backup", "lock name -- rsync --backup a b"])(
  "`%s` is for the cluster",
  async (words) => {
    await run(words);
    expect(reached()).toEqual({ backup: 0, cluster: 1 });
  },
);
