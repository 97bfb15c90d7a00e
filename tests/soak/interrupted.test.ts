import { recoverCloud } from "../e2e/harness/killMatrix";
import { Lab } from "../e2e/harness/lab";

const GOLDEN = ["3a57933972cb5131", "f98dc20bce6225a0", "ffed16798470cab5"];

const lab = new Lab();

beforeAll(() => lab.boot());
afterAll(() => lab.down());

/** Kills the engine as soon as its output matches `sign`. */
async function cutAt(sign: RegExp): Promise<void> {
  const running = lab.start("pulumi", "up", "--yes", "--non-interactive");
  expect(await running.shows((output) => sign.exec(output)?.[0])).toBeDefined();
  await lab.must("kill-engine");
  await running.ended;
}

test.each([
  ["while the VMs are created", /controller-0 creating/],
  ["while members are created", /member-0-bootstrap creating/],
  ["before the member list", /etcd-membership creating/],
])("a first up killed %s is finished by the next", async (_when, sign) => {
  await cutAt(sign);
  const { status, output } = await lab.up({}, ...(await recoverCloud(lab)));
  expect([status, output]).toEqual([0, expect.stringContaining("memberList")]);
  const { stdout } = await lab.must("etcdctl", "member", "list");
  expect(stdout.match(/^\w+/gm)).toEqual(GOLDEN);
  expect((await lab.up()).output).toMatch(/Resources:\n +\d+ unchanged/);
  await lab.must("pulumi", "destroy", "--yes", "--non-interactive");
});
