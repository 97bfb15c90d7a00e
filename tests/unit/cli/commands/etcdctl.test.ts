import { etcdctl } from "../../../../cli/commands/etcdctl.ts";
import { runSsh } from "../../../../client/ssh/client.ts";
import { captureOutput } from "../../../captureOutput.ts";

jest.mock("../../../../client/ssh/client");
jest.mock("../../../../cli/stack", () => ({ openStack: () => [] }));
jest.mock("../../../../cli/ssh/access", () => ({
  controllerNamesIn: () => ["eu-controller-1", "eu-controller-2"],
  accessOf: (_state: unknown, controller: string) => ({ controller }),
}));

const OURS = "--endpoints=https://127.0.0.1:2379 ";
const CERTIFICATES =
  "--cacert=/etc/etcd/ca.pem --cert=/etc/etcd/kubernetes.pem --key=/etc/etcd/kubernetes-key.pem";

async function run(words: string | string[], exitCode = 0) {
  jest.mocked(runSsh).mockResolvedValue(exitCode);
  const output = await captureOutput(() => etcdctl.run(Array.isArray(words) ? words : words.split(" ")));
  const [, [command = ""] = []] = jest.mocked(runSsh).mock.lastCall ?? [];
  return { ...output, sent: command.replace(/^.*? etcdctl /, "") };
}

test.each([
  "--endpoints=https://10.240.0.12:2379 defrag",
  "--endpoints https://10.240.0.12:2379 defrag",
  "defrag --endpoints=10.240.0.11:2379,10.240.0.12:2379",
  "-w json endpoint --endpoints 10.240.0.11:2379 status --endpoints 10.240.0.12:2379",
  "--endpoints=https://10.240.0.12:2379 endpoint health --cluster",
  "put --endpoints=https://10.240.0.12:2379 -- key -1",
  "--password -- --endpoints=https://10.240.0.12:2379 defrag",
  "--endpoints= defrag",
])("the endpoints in `%s` replace ours", async (words) => {
  expect((await run(words)).sent).toBe(`${CERTIFICATES} ${words}`);
});

test.each([
  "defrag --cluster",
  "put key -- --endpoints=x",
  "watch key -- etcdctl --endpoints=x get key",
  "--password --endpoints get key",
  "put endpoints x--endpoints=y",
  // etcdctl uses the last value of these flags.
  "--cacert=other.pem --cert other.pem get key",
])("`%s` keeps our endpoint", async (words) => {
  expect((await run(words)).sent).toBe(`${OURS}${CERTIFICATES} ${words}`);
});

test.each([
  ["snapshot save x.db", "eu-controller-1", "x.db in the SSH user's home directory"],
  ["--on eu-controller-2 snapshot save /tmp/x.db", "eu-controller-2", "/tmp/x.db"],
  ["--endpoints https://10.240.0.12:2379 snapshot save /x.db", "eu-controller-1", "/x.db"],
  ["--debug snapshot -w json save --command-timeout 1m /x.db --hex", "eu-controller-1", "/x.db"],
  ["snapshot save -- -x.db", "eu-controller-1", "-x.db in the SSH user's home directory"],
])("`%s` says on stderr that the file is on %s", async (words, controller, place) => {
  const { result, stdout, stderr } = await run(words);
  expect([result, stdout, stderr.split("\n").length]).toEqual([0, "", 2]);
  expect(stderr).toContain(`on ${controller}, not on this machine: ${place}.`);
  expect(stderr).toContain("etcd-on-gce backup --output FILE");
});

test("the suggested commands keep the stack and the route, and quote the file for both shells", async () => {
  const { stderr } = await run(["-s", "prod", "--inside", "snapshot", "save", "a b;c"]);
  expect(stderr).toContain("backup --stack prod --inside --output FILE`");
  expect(stderr).toContain(String.raw`ssh --stack prod --inside eu-controller-1 'sudo rm -- '\''a b;c'\'''`);
});

test.each([
  ["snapshot save x.db", 5],
  ["snapshot save x.db", 255],
  ["snapshot save x.db --help", 0],
  ["snapshot save -h x.db", 0],
  ["help snapshot save x.db", 0],
  ["snapshot status x.db", 0],
  ["put snapshot save", 0],
  ["lock name snapshot save x.db", 0],
])("`%s` with exit code %i saves nothing, and gets no notice", async (words, exitCode) => {
  expect(await run(words, exitCode)).toMatchObject({ result: exitCode, stdout: "", stderr: "" });
});

async function stdinOf(words: string) {
  await run(words);
  const [, , stdio] = jest.mocked(runSsh).mock.lastCall ?? [];
  return Array.isArray(stdio) ? stdio[0] : stdio;
}

test.each([
  "get key",
  "-w json del --prefix key",
  "get txn",
  "put key value",
  "put --lease 12 -- key -1",
  "lease revoke 12",
  "member remove 12",
  "--user root:secret get key",
  "get key --user=root --password secret",
])("`%s` leaves stdin to the loop that it runs in", async (words) => {
  expect(await stdinOf(words)).toBe("ignore");
});

test.each([
  "put key",
  "put get",
  "put key --lease 12",
  "txn",
  "watch -i",
  "user add name",
  "user passwd name --interactive=false",
  "--user root get key",
  "del key --user=root --password=",
  "get key --cacert=/dev/stdin",
  "get key --cacert=/dev/fd/0",
  "a-future-command",
])("`%s` gets stdin", async (words) => {
  expect(await stdinOf(words)).toBe("inherit");
});
