import { read } from "../repository.ts";

/** The anchors of a page, which GitHub makes from its headings. */
export function anchorsOf(page: string): string[] {
  return [...read(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, "")
      .trim()
      .replace(/\s/g, "-"),
  );
}

/** The text under a heading, up to the next one. */
export function sectionOf(page: string, anchor: string): string {
  return read(page).split(/^#+ .+$/m)[anchorsOf(page).indexOf(anchor) + 1] ?? "";
}
