import { InvalidArgumentError, Option } from "@commander-js/extra-typings";
import { bucketName } from "../../core/etcd/backup.ts";

/** `--bucket NAME`, which also accepts `gs://NAME`. */
export function bucketOption(description: string) {
  return new Option("--bucket <name>", `${description} (default: the stack's backupBucket)`).argParser(
    (text) => {
      const name = bucketName(text);
      if (/^[a-z0-9][-_.a-z0-9]{1,220}[a-z0-9]$/.test(name)) return name;
      throw new InvalidArgumentError("Give the name of a bucket, such as my-etcd-backups.");
    },
  );
}
