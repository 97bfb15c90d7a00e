import { parse, stringify } from "yaml";
import { zoneOf } from "../../e2e/harness/cluster.ts";
import type { Lab, StateResource } from "../../e2e/harness/lab.ts";
import type { Repository } from "../harness/repository.ts";

const FILE = "Pulumi.prod.yaml";
const UP = "pulumi up --yes --skip-preview --stack prod";
const DAY_MS = 86_400_000;

/** The program, with an output and a resource of a team's own. The resource has a copy of the client certificate. */
const program = (note: string) => `import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "./components/etcdCluster.ts";
import { stackSettings } from "./components/stackSettings.ts";

const etcd = new EtcdCluster("etcd", stackSettings()).outputs();
new pulumi.Stash("copy", { input: pulumi.interpolate\`${note}: \${etcd.etcdClientCertPem}\` });
export default { ...etcd, note: "${note}" };
`;

/** Runs the steps of a scheduled `up` on a fork's prod stack, which must be deployed. */
export function testWeeklyRun(lab: Lab, fork: Repository): void {
  const inProd = (commands: string) => fork.type(0, `source Pulumi.prod.env\n${commands}`);
  const weekly = (exitCode: number) => fork.type(exitCode, fork.workflow("up-stack.yml", "prod", "schedule"));
  const state = () => inProd("pulumi stack export --stack prod");
  let original = "";

  beforeAll(() => {
    original = fork.read("index.ts");
    fork.write("index.ts", program("merged"));
  });
  afterAll(async () => {
    fork.write("index.ts", original);
    await inProd(UP);
  });

  /** Moves the recorded end of every certificate into its last 30 days, and returns that time. */
  async function makeCertificatesDue(): Promise<string> {
    const exported = await state();
    const { resources } = JSON.parse(exported).deployment as { resources: StateResource[] };
    const soon = new Date(Date.now() + 25 * DAY_MS).toISOString();
    // The stack's outputs repeat these times.
    const edited = resources
      .filter(({ urn }) => urn.includes(":LocallySignedCert::"))
      .reduce((text, { outputs }) => text.replaceAll(String(outputs.validityEndTime), soon), exported);
    fork.write("state.json", edited);
    await inProd("pulumi stack import --stack prod --file state.json && rm state.json");
    return soon;
  }

  test("does not revert a fix that was deployed by hand, and renews the certificates once it is merged", async () => {
    // The fix also starts this VM, which leaves a change for the next run that is no difference from main.
    await lab.api("POST", `zones/${zoneOf("controller-2")}/instances/controller-2/stop`);
    const merged = fork.read(FILE);
    const file = parse(merged);
    file.config["etcd-on-gce:apiServerSourceRanges"] = ["10.240.0.64/29"];
    fork.write(FILE, stringify(file));
    fork.write("index.ts", program("fixed"));
    await inProd(UP);
    const soon = await makeCertificatesDue();
    const before = await state();

    fork.write(FILE, merged);
    fork.write("index.ts", program("merged"));
    const refusal = await weekly(1);
    expect(refusal).not.toMatch(/^- (update controller-2|change the output appliedVms)$/m);
    expect(refusal).toMatch(
      /^- apiServerSourceRanges .*^- update copy$.*^- change the output note$.*gh workflow run up\.yml/ms,
    );
    expect(await state()).toBe(before);

    fork.write(FILE, stringify(file));
    fork.write("index.ts", program("fixed"));
    expect(await weekly(0)).toMatch(/desiredStatus that started its VM.*is as declared\./s);
    expect(await inProd("pulumi stack output --stack prod certificateExpiry")).not.toContain(soon);
    expect(await weekly(0)).toContain("No certificate is due for renewal");
  });
}
