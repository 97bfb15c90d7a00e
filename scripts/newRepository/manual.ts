import { posix } from "node:path";
import { isNewer } from "./versions.ts";

/** Matches code too, so that text in it is never taken for a link. */
const CODE_OR_LINK = /^ *```[\s\S]*?^ *```|`[^`\n]*`|\[((?:`[^`\n]*`|[^[\]`\n])*)\]\(([^)\s]+)\)/gm;

/** Points each link to a file or folder that is not among the `copied` paths at the project. Without its URL, only the text stays. */
export function withoutDeadLinks(
  page: string,
  markdown: string,
  copied: readonly string[],
  url: string,
): string {
  return markdown.replace(CODE_OR_LINK, (whole, text?: string, target?: string) => {
    if (text === undefined || target === undefined || /^(#|\w+:)/.test(target)) return whole;
    const linked = posix.join(posix.dirname(page), target.replace(/\/?(#.*)?$/, ""));
    if (copied.some((path) => path === linked || path.startsWith(`${linked}/`))) return whole;
    return url ? `[${text}](${url}/blob/main/${linked}${/#.*/.exec(target)?.[0] ?? ""})` : text;
  });
}

/** The sections of UPGRADING.md for the versions after this one that have steps, the oldest first. */
export function stepsSince(version: string, upgrading: string): string[] {
  const isLater = (section: string) => isNewer(/^## (\d+\.\d+\.\d+)$/m.exec(section)?.[1] ?? "", version);
  const sections = upgrading.split(/^(?=## )/m).filter(isLater);
  return sections.reverse().flatMap((section) => (/^- /m.test(section) ? section.trimEnd() : []));
}

/** A repository that was generated between two releases has only the steps that its version had at that time. */
export function stepsAddedTo(version: string, upgrading: string, earlierCopy: string): string[] {
  const section = upgrading.split(/^(?=## )/m).find((one) => one.startsWith(`## ${version}\n`)) ?? "";
  // The earlier copy may have had other links.
  const withoutLinks = (text: string) =>
    text.replace(CODE_OR_LINK, (whole, label?: string) => label ?? whole);
  const known = withoutLinks(earlierCopy);
  const added = section
    .split("\n")
    .filter((line) => line.startsWith("- ") && !known.includes(withoutLinks(line)));
  return added.length > 0 ? [`## ${version}\n\n${added.join("\n")}`] : [];
}
