import { spawnSync } from "node:child_process";
import { ROOT } from "../repository.ts";

test("with only Node.js, it shows what the program would create, and nothing that the mocks invent", () => {
  const args = ["scripts/showResources.ts"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: ROOT,
    encoding: "utf8",
    env: { PATH: "/nonexistent", NODE_NO_WARNINGS: "1" },
  });
  expect([status, stderr]).toEqual([0, ""]);
  expect(stdout).toContain("No VM and no etcd ran");
  expect(stdout).toMatch(/controller-2 +us-west1-c +10\.240\.0\.12 /);
  expect(stdout).toMatch(/-etcd +tcp 2379, 2380 +from VMs tagged controller\n/);
  expect(stdout).toMatch(/-ssh +tcp 22 +from 35\.235\.240\.0\/20, 10\.240\.0\.0\/24\n/);
  expect(stdout).toMatch(/-ca-1 +CA +valid for 3650 days\n/);
  expect(stdout).toMatch(/-etcd-client +client +valid for 3650 days\n/);
  expect(stdout.match(/\d\. \S+-.*/g)).toEqual([
    "1. member-0-install, member-1-install, member-2-install",
    "2. member-0-bootstrap, member-1-bootstrap, member-2-bootstrap",
    "3. member-0-converge, member-1-converge, member-2-converge",
    "4. etcd-membership",
  ]);
  expect(stdout).not.toMatch(/started|203\.0\.113|BEGIN|undefined/);
});
