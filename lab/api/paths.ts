import { invalid } from "./errors.ts";

const PREFIX = "https://www.googleapis.com/compute/v1/";

/** The link for a path. It never has the lab's own address, because Google's provider compares links as strings. */
export function selfLink(path: string): string {
  return PREFIX + path;
}

/**
 * Resolves a reference to a path. It accepts a full URL with any host and API version, or a partial one such as
 * `zones/z/disks/d` or `global/networks/n`.
 */
export function toPath(reference: unknown, project: string, field: string): string {
  if (typeof reference !== "string" || reference === "") {
    throw invalid(field, reference, "The URL is malformed.");
  }
  const path = reference.replace(/^https?:\/\/[^/]+\/(compute\/)?[^/]+\//, "");
  if (path.startsWith("projects/")) return path;
  if (/^(global|zones|regions)\//.test(path)) return `projects/${project}/${path}`;
  throw invalid(field, reference, "The URL is malformed.");
}

/** The path of a link that {@link selfLink} made. */
export function linkedPath(link: unknown): string {
  return String(link).replace(PREFIX, "");
}

/** The last part of a path or link. */
export function baseName(reference: string): string {
  return reference.split("/").pop() ?? reference;
}
