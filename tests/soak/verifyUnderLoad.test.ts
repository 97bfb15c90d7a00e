import { join } from "node:path";
import { execa } from "execa";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { Cluster, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { needsRelease } from "../e2e/harness/recommended.ts";
import { Advice } from "./harness/advice.ts";

// Members that have the same data must never be reported as different.

const RUNS = 10;
const WRITER = "controller-0";
const REVISION = `${etcdctlFor()} endpoint status -w fields | sed -n 's/^"Revision" : //p'`;
/** Writes and deletes keys without a pause. After every 100 writes it compacts up to a deletion, the hardest case. */
const LOAD = `for round in $(seq 2000); do
  for i in $(seq 50); do
    ${etcdctlFor()} put key-$((RANDOM % 200)) $round
    ${etcdctlFor()} put short-lived $round
  done
  ${etcdctlFor()} del short-lived
  ${etcdctlFor()} compact $(${REVISION}) && echo >>/run/compactions
done >/dev/null`;

needsRelease("3.7.5");

describe.each([
  ["3.4.10", "3.5.37"],
  ["3.6.18", "3.7.5"],
])("on etcd %s", (etcdVersion, nextVersion) => {
  const lab = new Lab();
  const cluster = new Cluster(lab);
  const advice = new Advice(lab);
  const onWriter = (script: string) => lab.onHost(WRITER, "bash", "-ec", script);

  beforeAll(async () => {
    await lab.boot();
    await lab.mustUp({ etcdVersion });
  });
  afterAll(() => lab.down());

  test(`${RUNS} runs of verify beside writes and compactions find no difference`, async () => {
    await lab.onHost(WRITER, "sh", "-c", 'printf %s "$0" >/run/load.sh', LOAD);
    await onWriter("systemd-run --unit=load --property=RuntimeMaxSec=1200 bash /run/load.sh");
    let compared = 0;
    for (let run = 0; run < RUNS; run++) {
      const { findings, rows } = await advice.verify();
      expect(findings).toEqual([]);
      if (rows.find(({ check }) => check === "same data")?.cells.every((cell) => cell === "ok")) compared++;
    }
    const compactions = Number(await onWriter("systemctl stop load; wc -l </run/compactions"));
    console.log(
      `${compared} of ${RUNS} runs compared all hashes, beside ${await onWriter(REVISION)} writes and ${compactions} compactions`,
    );
    // A run that compactions keep interrupting says "not checked", but that has to be the exception.
    expect(compared).toBeGreaterThan(RUNS / 2);
    expect(compactions).toBeGreaterThan(1);
  }, 1_200_000);

  test("nor does a run after a defragmentation, a join, or a compaction of an idle cluster", async () => {
    await lab.must("tool", "defrag", "--compact", "--yes");
    await cluster.expectAsDeclared();
    await lab.must("wipe", "controller-1");
    await lab.mustUp({}, "--replace", "**::member-1-converge");
    await cluster.expectAsDeclared();
    await compactUpToDeletion();
    await cluster.expectAsDeclared();
  });

  test(`nor does a run while one member already has ${nextVersion}`, async () => {
    const release = `etcd-v${nextVersion}-linux-amd64`;
    const tarball = join(readToolchain().mirrorDir, `v${nextVersion}`, `${release}.tar.gz`);
    const bin = await lab.pathOn("controller-2", `/opt/etcd/v${etcdVersion}`);
    await execa("tar", ["-xzf", tarball, "-C", bin, "--strip-components=1", `${release}/etcd`]);
    await lab.onHost("controller-2", "systemctl", "restart", "etcd");
    expect(await cluster.versions([WRITER, "controller-2"])).toEqual([etcdVersion, nextVersion]);
    await compactUpToDeletion();
    expect((await advice.verify()).rows).toContainEqual({ check: "same data", cells: ["ok", "ok", "ok"] });
  });

  /** Newer versions keep a deletion at the very revision of a compaction, and older ones drop it. */
  function compactUpToDeletion(): Promise<string> {
    const etcdctl = etcdctlFor();
    return onWriter(`${etcdctl} put last 1; ${etcdctl} del last; ${etcdctl} compact $(${REVISION})`);
  }
});
