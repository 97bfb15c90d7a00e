import { EditedAnswers } from "../../../screens/editedAnswers.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test.each([
  ["writes", "fsfreeze --unfreeze /mnt/disks/etcd"],
  ["reads", "journalctl -k -n 100 --no-pager"],
] as const)(
  "a data disk that answers no %s is one finding, and its VM is left alone",
  async (stall, command) => {
    const answers = new EditedAnswers();
    answers.stallDisk("controller-1", stall);
    const { status, verify, statusText, verifyText } = await answers.runBoth(printed);
    for (const findings of [status.notices, verify.findings])
      expect(findings.map(({ id }) => id)).toEqual(["data-disk-stalled"]);
    expect(status.nextCommand).toContain(`controller-1 sudo ${command}`);
    expect(statusText).toContain(`The data disk of controller-1 does not answer ${stall}`);
    expect(statusText + verifyText).not.toMatch(/unreachable|not mounted|reset|delete the VM/i);
  },
);

test("a member that has no leader because the others' disks have stalled is not blamed", async () => {
  const answers = new EditedAnswers();
  for (const name of ["controller-1", "controller-2"]) answers.stallDisk(name, "writes");
  answers.cutOff("controller-0", "unhealthy");
  const { status } = await answers.runBoth(printed);
  expect(status.notices.map(({ id }) => id)).toEqual(["no-quorum", "data-disk-stalled", "data-disk-stalled"]);
});
