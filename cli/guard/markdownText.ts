import { printable } from "../../core/printable.ts";
import type { PageUrl } from "./manualLinks.ts";

const CODE_SPAN = /`[^`]+`/;
/** A page must start a word. After `!`, its link would be an image. */
const PAGE = /(?<=^|[ (])docs(?:\/[a-z\d-]+)+\.md(?:#[a-z\d-]+)?(?![\w/])/;
/** GitHub finds mentions and references to issues after it has decoded entities, so escaping does not stop them. */
const MENTION = /[@#](?=\w)|\bGH-(?=\d)/;
/** Inline markup, the character that makes a bare URL a link, and what starts a heading, a list or a rule. */
const MARKUP = /[\\`*_~<>[\]|&$]|(?<=https?|ftp):(?=\/\/)|(?<=www)\.|^[#+-]|(?<=^\d+)[.)](?=\s)/;
const TOKEN = new RegExp(`(${CODE_SPAN.source})|(${PAGE.source})|(${MENTION.source})|${MARKUP.source}`, "gi");

/**
 * Escapes text so that it cannot become a tag, heading, link or mention, and links the manual's pages. Code spans are
 * left alone, since Markdown ignores markup there.
 */
export function plain(text: string, pageUrl?: PageUrl): string {
  return printable(text)
    .trimStart()
    .replace(TOKEN, (found: string, span?: string, page?: string, mention?: string) => {
      if (span) return span;
      if (page) return linkTo(page, pageUrl) ?? page.replace(/#|GH-/gi, "$&\u200b");
      // This is how GitHub says to keep a dollar sign from starting a formula.
      if (found === "$") return "<span>$</span>";
      return mention ? `${mention}\u200b` : `&#${found.charCodeAt(0)};`;
    });
}

/** Links a page of the manual, which may have an anchor. */
export function linkTo(reference: string, pageUrl?: PageUrl): string | undefined {
  const [page = "", anchor] = reference.split("#");
  const url = pageUrl?.(page);
  return url && `[${reference}](${url}${anchor ? `#${anchor}` : ""})`;
}

/** Removes characters that could end a code span or a fence. */
export function code(text: string): string {
  return printable(text).replaceAll("`", "'");
}
