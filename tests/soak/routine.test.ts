import { type Disturbance, describeDisturbance, whileBusy } from "../e2e/harness/busy.ts";
import { CLIENTS_MAY_REACH, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { PROD_ETCD_VERSION } from "../stacks/index.ts";

// Repeats the changes that people make every week, on a busy cluster. Each starts from the leader that the one before it
// has left. A fault here may show in only one run of dozens, so ROUTINE_RESTARTS=40 asks for more restarts.

/** The first controller leads before every second restart, and the leadership then has to move twice. */
const RESTARTS = Number(process.env.ROUTINE_RESTARTS ?? 2);

/** The reads of 3.4.10 can stall for seconds after a change of leader. */
describe.each(["3.4.10", PROD_ETCD_VERSION])("etcd %s", (etcdVersion) => {
  const lab = new Lab();
  let gibibytes = 2;
  let cores = 2;

  const restart = () => {
    gibibytes = gibibytes === 2 ? 3 : 2;
    return { quotaBackendBytes: String(gibibytes * 2 ** 30) };
  };
  const resize = () => {
    cores = cores === 2 ? 4 : 2;
    return { machineType: `e2-standard-${cores}` };
  };

  beforeAll(async () => {
    await lab.boot();
    await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion, ...restart(), ...resize() });
  });
  afterAll(() => lab.down());

  describe.each([
    { what: "a rolling restart of three members", size: 3, times: RESTARTS, settings: restart },
    { what: "a new machine type for three members", size: 3, times: 1, settings: resize },
    { what: "a rolling restart of five members", size: 5, times: 1, settings: restart },
  ])("$what", ({ what, size, times, settings }) => {
    const hosts = controllers(size);
    const changes: Disturbance[] = [];

    if (size !== 3) beforeAll(() => lab.mustUp({ controllerCount: String(size) }));
    afterAll(() => void process.stderr.write(`${etcdVersion}, ${what}: ${describeDisturbance(changes)}\n`));

    /** The lab is removed with its journals, so a failure has to include them. */
    async function failWithLogs(error: Error): Promise<never> {
      const journal =
        "journalctl --since=-90s --output=short-precise --unit=etcd | cut -c1-300 | tail -n 100";
      const logs = hosts.map((host) => lab.onHost(host, "sh", "-c", journal).catch(String));
      throw new Error([error.message, ...(await Promise.all(logs))].join("\n\n"));
    }

    test.each(Array.from({ length: times }, (_, index) => index + 1))(
      "run %i succeeds with at most two elections, and leaves no lock",
      async () => {
        const readLock = `${etcdctlFor()} --command-timeout=20s get etcd-on-gce/stop-lock`;
        let lock: string | undefined;
        const change = await whileBusy(lab, async () => {
          await lab.mustUp(settings()).catch(failWithLogs);
          lock = await lab.onHost("controller-0", "sh", "-c", readLock);
        });
        changes.push(change);
        expect([...new Set(lab.membersTakenDown())]).toEqual(hosts);
        expect(lock).toBe("");
        expect(change.elections).toBeLessThanOrEqual(2);
      },
    );
  });
});
