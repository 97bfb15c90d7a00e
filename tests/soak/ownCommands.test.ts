import { controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { programWith } from "../e2e/harness/ownProgram.ts";

const HOSTS = controllers(3);
const lab = new Lab();

/** There are more Commands than Pulumi has workers, and nothing makes them wait for the cluster. */
const FIFTEEN_COMMANDS = `
import { remote } from "@pulumi/command";
import { EtcdCluster, stackSettings } from "./components/index.ts";

const cluster = new EtcdCluster("etcd", stackSettings());
for (const { controller, connection } of cluster.vms)
  for (const number of [0, 1, 2, 3, 4])
    new remote.Command(\`\${controller.name}-own-\${number}\`, { connection, create: "echo ran >>/var/tmp/runs" });
export default cluster.outputs();
`;

beforeAll(async () => {
  await lab.boot();
  await lab.setTunnels({ startMs: 0 });
  await lab.mustUp({ sshReach: "iap" });
});
afterAll(() => lab.down());

test("Commands without dependsOn do not hang a run that stops the VMs one at a time", async () => {
  const program = programWith(lab, FIFTEEN_COMMANDS);
  await lab.mustUp({ machineType: "e2-standard-4" }, "--parallel", "8", ...program);
  expect([...new Set(lab.membersTakenDown())]).toEqual(HOSTS);
  for (const host of HOSTS) expect(await lab.onHost(host, "grep", "-c", "ran", "/var/tmp/runs")).toBe("5");
  await lab.must("pulumi", "preview", "--non-interactive", "--expect-no-changes", ...program);
});
