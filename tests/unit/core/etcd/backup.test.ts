import {
  bucketName,
  restoreRevision,
  revisionMismatch,
  revisionWarning,
} from "../../../../core/etcd/backup.ts";

test("only releases that cannot bump revisions get a warning, which says what to restart", () => {
  const versions = ["3.4.26", "3.4.27", "3.5.9", "3.5.10", "3.6.0"];
  expect(versions.filter(revisionWarning)).toEqual(["3.4.26", "3.5.9"]);
  expect(revisionWarning("3.5.9")).toMatch(/^etcdVersion: 3\.5\.9 .* kubelet .* 3\.5\.10 or later$/);
});

describe("the revision of a restore", () => {
  const began = Date.parse("2026-02-01T00:00:00Z");
  const [older, newer] = ["2026-01-01T00:00:00.000-08:00", "2026-03-01T00:00:00.000-08:00"];

  test("stays the same while any disk of its first attempt is left", () => {
    for (const disks of [[older, older], [newer, older], []])
      expect(restoreRevision(began, disks)).toBe("1769904000000000");
  });

  test("moves on when all disks were lost and the same backup is restored again", () => {
    expect(restoreRevision(began, [newer, newer])).toBe("1772352000000000");
  });
});

test("members must have been bumped to the same revision, or none of them at all", () => {
  const [bumped, plain] = ["revision 7\nrun a\n", "run b\n"];
  expect(revisionMismatch("gs://b/x", { c0: bumped, c1: "revision 7\nrun c\n" })).toBe("");
  expect(revisionMismatch("gs://b/x", { c0: plain, c1: plain })).toBe("");
  expect(revisionMismatch("gs://b/x", { c0: plain, c1: bumped })).toContain("(c0: unknown, c1: 7)");
});

test.each(["my-backups", "my-backups/", "gs://my-backups", "gs://my-backups/"])(
  "%s names the bucket my-backups",
  (text) => {
    expect(bucketName(text)).toBe("my-backups");
  },
);
