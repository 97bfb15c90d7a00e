import { DEFECTS, SINGLE_MEMBER_OLDEST } from "../core/etcd/defects.ts";
import { MINORS, refuseVersion } from "../core/etcd/upgrades.ts";
import { parseVersion } from "../core/etcd/version.ts";
import { type GeneratedPart, htmlMarks } from "./generatedParts.ts";

/** The releases that the lab's tests build. */
const BUILT = ["3.4.10", "3.5.37", "3.6.18", "3.7.3", "3.7.5"];
/** The release that `lab/bin/lab build etcd` takes from Debian 12. */
const FROM_DEBIAN = "3.4.23";

/** The manual's table of releases, given the versions whose checksums are known. */
export function versionsTable(knownVersions: readonly string[]): GeneratedPart {
  return {
    file: "docs/operate/upgrade.md",
    marks: htmlMarks("versions"),
    render: () => renderVersions(knownVersions),
  };
}

/** Renders a row per minor version: how it is tested, which releases are refused, and when upstream support ends. */
function renderVersions(knownVersions: readonly string[]): string {
  const rows = Object.entries(MINORS).map(([minor, { oldest, problem, from, fixedUntil }]) => {
    const own = (version: string) => parseVersion(version)?.minor === Number(minor);
    const run = [
      ...BUILT.filter(own).map((version) => `${version}, built from its Go module`),
      ...[FROM_DEBIAN].filter(own).map((version) => `${version}, Debian's build`),
    ];
    const known = knownVersions.filter((version) => own(version) && refuseVersion(version) === undefined);
    const sums =
      known.length > 1 ? `${known.length}, from ${known[0]} to ${known.at(-1)}` : (known[0] ?? "none yet");
    const refused = [
      oldest ? (problem ?? `below ${oldest}: not tried`) : "",
      own(SINGLE_MEMBER_OLDEST) ? `a single member below ${SINGLE_MEMBER_OLDEST}: it can lose writes` : "",
      from ? `an upgrade while a member is below ${from}` : "",
    ].filter((text) => text !== "");
    return `| 3.${minor} | ${run.join("; ")} | ${sums} | ${refused.join("; ")} | ${fixedUntil} |`;
  });
  return [
    "| minor | run in the lab's tests | checksums included | refused | fixed by etcd's maintainers until |",
    "|---|---|---|---|---|",
    ...rows,
  ].join("\n");
}

/** Renders the known defects, with the first fixed release of each minor version. */
export function renderDefects(): string {
  const minors = Object.keys(MINORS).map(Number);
  const row = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [
    row(["known defect", ...minors.map((minor) => `3.${minor}`)]),
    `|---|${"---|".repeat(minors.length)}`,
    ...DEFECTS.map((defect) => row([defect.problem, ...minors.map((minor) => defect.fixedIn[minor] ?? "–")])),
  ].join("\n");
}
