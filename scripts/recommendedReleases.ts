import { DEFECTS, releaseWithoutDefects } from "../core/etcd/defects";
import { recommendedRelease } from "../core/etcd/upgrades";
import { compareVersions, formatVersion, parseVersion } from "../core/etcd/version";
import type { GeneratedPart } from "./generatedParts";

/**
 * The places that spell out a recommended release, because readers copy it from there. The checkout's own stack files
 * are not among them: changing those upgrades a cluster.
 */
export const RECOMMENDED_RELEASES: readonly GeneratedPart[] = [
  releaseAfter("docs/operate/library.md", /etcdVersion: "/),
  releaseAfter("docs/operate/upgrade.md", /ships with the checksum of /),
  releaseAfter("docs/operate/upgrade.md", /and with that of /, recommendedRelease(5)),
  releaseAfter("docs/operate/first-cluster.md", /starts on etcd /, recommendedRelease(5)),
  releaseAfter("examples/own-program/index.ts", /"etcdVersion"\) \?\? "/),
  releaseAfter("tests/stacks/Pulumi.dev.yaml", /etcdVersion: /),
  releaseAfter("tests/stacks/Pulumi.prod.yaml", /etcdVersion: /),
];

/** The places that name the release to use in production. */
export const RELEASES_WITHOUT_DEFECTS: readonly GeneratedPart[] = [
  releaseAfter("docs/operate/networks-and-ssh.md", /such as `VERSION=/, releaseWithoutDefects()),
  releaseAfter("docs/operate/upgrade.md", /Upgrade to /, releaseWithoutDefects(6)),
  releaseAfter("docs/operate/upgrade.md", /For production, use /, releaseWithoutDefects()),
  releaseAfter("docs/operate/upgrade.md", /For 3\.5, that is /, releaseWithoutDefects(5)),
  releaseAfter("docs/operate/upgrade.md", /follow the steps above with /, newestFix(7)),
];

/** The release that fixes a minor version's last known defect. It is for one that has no `recommended` release. */
function newestFix(minor: number): string | undefined {
  const fixes = DEFECTS.flatMap(({ fixedIn }) => parseVersion(fixedIn[minor] ?? "") ?? []);
  return fixes.sort(compareVersions).map(formatVersion).at(-1);
}

/** Replaces every version number that follows `prefix`, by default with the release for a new cluster. */
function releaseAfter(file: string, prefix: RegExp, release = recommendedRelease()): GeneratedPart {
  return {
    file,
    marks: new RegExp(String.raw`(?<=${prefix.source})3\.\d+\.\d+`, "g"),
    render: () => `${release}`,
  };
}
