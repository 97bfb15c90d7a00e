import { Takeover } from "../e2e/harness/takeover.ts";

// Format 7f512769 records each VM's public host key. It is the last whose certificates last one year by default.

const takeover = new Takeover("0.13.0");
const { lab } = takeover;

beforeAll(() => takeover.createWithBackups());
afterAll(() => lab.down());

takeover.testOldRestore();

test("0.13.0 has recorded each VM and its public host key", async () => {
  const member = { instanceId: expect.any(String), hostKey: expect.stringMatching(/^ssh-ed25519 /) };
  expect(Object.values((await lab.outputs()).convergedMembers as object)).toMatchObject(
    Array(3).fill(member),
  );
});

takeover.testStatus();
takeover.testUp();
takeover.testRestoreAgain();
