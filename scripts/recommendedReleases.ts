import { DEFECTS } from "../core/etcd/defects";
import { recommendedRelease } from "../core/etcd/upgrades";
import { compareVersions, formatVersion, parseVersion, type Version } from "../core/etcd/version";
import type { GeneratedPart } from "./generatedParts";

/**
 * The places that spell out a recommended release, because readers copy it from there. The checkout's own stack files
 * are not among them: changing those upgrades a cluster.
 */
export const RECOMMENDED_RELEASES: readonly GeneratedPart[] = [
  releaseAfter("docs/operate/library.md", /etcdVersion: "/),
  releaseAfter("docs/operate/networks-and-ssh.md", /RELEASE=v|\/etcd-v/),
  releaseAfter("docs/operate/upgrade.md", /For a trial, use /),
  releaseAfter("docs/operate/upgrade.md", /For 3\.5, use /, recommendedRelease(5)),
  releaseAfter("docs/operate/upgrade.md", /etcd-on-gce:etcdVersion: /, recommendedRelease(6)),
  releaseAfter("docs/operate/selftest.md", /starts on etcd /, recommendedRelease(5)),
  releaseAfter("examples/own-program/index.ts", /"etcdVersion"\) \?\? "/),
  releaseAfter("tests/stacks/Pulumi.dev.yaml", /etcdVersion: /),
  releaseAfter("tests/stacks/Pulumi.prod.yaml", /etcdVersion: /),
];

/** The places that name the release to use in production. */
export const RELEASES_WITHOUT_DEFECTS: readonly GeneratedPart[] = [
  releaseAfter("docs/operate/production.md", /Set `VERSION` to /, releaseWithoutDefects()),
  releaseAfter("docs/operate/upgrade.md", /For production, use /, releaseWithoutDefects()),
  releaseAfter("docs/operate/upgrade.md", /For 3\.5, that is /, releaseWithoutDefects(5)),
];

/** Replaces every version number that follows `prefix`, by default with the release for a new cluster. */
function releaseAfter(file: string, prefix: RegExp, release = recommendedRelease()): GeneratedPart {
  return {
    file,
    marks: new RegExp(String.raw`(?<=${prefix.source})3\.\d+\.\d+`, "g"),
    render: () => `${release}`,
  };
}

/** The first release, from the recommended one on, that has no known defect. The default is the minor of new clusters. */
function releaseWithoutDefects(minor?: number): string {
  const recommended = parseVersion(`${recommendedRelease(minor)}`) as Version;
  const fixes = DEFECTS.flatMap(({ fixedIn }) => parseVersion(fixedIn[recommended.minor] ?? "") ?? []);
  return formatVersion(fixes.reduce((a, b) => (compareVersions(a, b) < 0 ? b : a), recommended));
}
