import { recommendedRelease } from "../core/etcd/upgrades.ts";
import type { GeneratedPart } from "./generatedParts.ts";

/**
 * The places that spell out a recommended release, because readers copy it from there. The checkout's own stack files
 * are not among them: changing those upgrades a cluster.
 */
export const RECOMMENDED_RELEASES: readonly GeneratedPart[] = [
  releaseAfter("docs/operate/library.md", /etcdVersion: "/),
  releaseAfter("docs/operate/networks-and-ssh.md", /such as `VERSION=/),
  releaseAfter("docs/operate/upgrade.md", /For production, use /),
  releaseAfter("docs/operate/upgrade.md", /For 3\.5, use /, recommendedRelease(5)),
  releaseAfter("docs/operate/upgrade.md", /Upgrade to /, recommendedRelease(6)),
  releaseAfter(
    "docs/operate/upgrade.md",
    /(?:follow the steps above with|for 3\.7,) /,
    recommendedRelease(7),
  ),
  releaseAfter("docs/operate/first-cluster.md", /starts on etcd /, recommendedRelease(5)),
  releaseAfter("components/testing/runWithMocks.ts", /etcdVersion: "/),
  releaseAfter("examples/own-program/index.ts", /"etcdVersion"\) \?\? "/),
  releaseAfter("tests/stacks/Pulumi.dev.yaml", /etcdVersion: /),
  releaseAfter("tests/stacks/Pulumi.prod.yaml", /etcdVersion: /),
];

/** Replaces every version number that follows `prefix`, by default with the release for a new cluster. */
function releaseAfter(file: string, prefix: RegExp, release = recommendedRelease()): GeneratedPart {
  return {
    file,
    marks: new RegExp(String.raw`(?<=${prefix.source})3\.\d+\.\d+`, "g"),
    render: () => `${release}`,
  };
}
