import { SshController } from "../../../../client/controller.ts";
import type { Access } from "../../../../client/ssh/access.ts";
import { build, cloudOf } from "../build.ts";

const EXTERNAL = { sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' };

/** How the request that is being answered would have logged in. The mocks answer it before it gets that far. */
function currentAccess(): Promise<Access> {
  const client = jest.mocked(SshController.prototype.ask).mock.contexts.at(-1);
  return (client as { access(): Promise<Access> }).access();
}

test("a controller is reached at its old address until its VM has been applied, and at the new one afterwards", async () => {
  const before = cloudOf(EXTERNAL);
  const after = cloudOf(EXTERNAL, {
    instanceId: "replaced",
    networkInterfaces: [{ accessConfigs: [{ natIp: "198.51.100.1" }] }],
  });
  const logins = { before: [] as Promise<Access>[], after: [] as Promise<Access>[] };
  let time: keyof typeof logins = "before";
  await build(
    { ...EXTERNAL, bootDiskSizeGb: "30" },
    EXTERNAL,
    (...call) => ({ before, after })[time](...call),
    {
      step({ type, name }) {
        if (type.endsWith(":Instance") && name === "controller-1") time = "after";
        return undefined;
      },
      answer(controller) {
        if (controller === "controller-1") logins[time].push(currentAccess());
        return undefined;
      },
    },
  );
  const hosts = async (accesses: Promise<Access>[]) => [
    ...new Set((await Promise.all(accesses)).map(({ target }) => target.split("@")[1])),
  ];
  expect(await hosts(logins.before)).toEqual(["live-controller-1"]);
  expect(await hosts(logins.after)).toEqual(["198.51.100.1"]);
});
