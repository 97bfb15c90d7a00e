import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { parseOriginMarker } from "../../../core/etcd/backup.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";

/** Of the commands that need root, only the one that writes a file runs. tests/e2e runs them all on a controller. */
const CONTROLLER = `REVISION=1000
hostname() { echo controller-0; }
sudo() {
  case $* in
    "etcdutl snapshot status"*) echo '"Revision" : 7' ;;
    tee*) "$@" ;;
  esac
}
`;

test("a restore without Pulumi notes that the cluster was restored, so that `restore latest` accepts its backups", () => {
  using disk = mkdtempDisposableSync(`${tmpdir()}/disk-`);
  const origin = `${disk.path}/origin`;
  writeFileSync(origin, "started-empty-20260101T000000Z");
  const block = filledIn(manualBlock("restore-by-hand"), {
    cluster: "controller-0=https://10.240.0.10:2380",
  });

  execFileSync("bash", ["-c", CONTROLLER + block.replaceAll("/mnt/disks/etcd", disk.path)]);

  const marker = parseOriginMarker(`gs://backups/origins/backup.${readFileSync(origin, "utf8")}`);
  expect(marker?.kind).toBe("restored");
  expect(Date.now() - Number(marker?.time)).toBeLessThan(60_000);
});
