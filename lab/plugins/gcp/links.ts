/** What every self link starts with, whatever endpoint serves it. */
const COMPUTE = "https://www.googleapis.com/compute/v1/";

/** Where a resource is. */
export interface Place {
  readonly project: string;
  readonly region?: string | undefined;
  readonly zone?: string | undefined;
}

/** Returns the `projects/…` part of a link. A plain name is returned unchanged. */
export function relativeLink(link: unknown): string {
  return String(link).replace(/^https?:\/\/[^/]+\/compute\/[^/]+\//, "");
}

/** Returns a link in the form that the state stores. */
export function fullLink(link: string): string {
  const relative = relativeLink(link);
  return relative.startsWith("projects/") ? COMPUTE + relative : link;
}

/** Returns the last part of a link. A plain name is returned unchanged. */
export function baseName(link: unknown): string {
  return String(link).split("/").pop() ?? "";
}

/** True when both name the same resource: a name or a partial link is the end of a full one. */
export function sameLink(a: unknown, b: unknown): boolean {
  const [one, other] = [relativeLink(a), relativeLink(b)];
  return one === other || one.endsWith(`/${other}`) || other.endsWith(`/${one}`);
}

/** Converts a name or a link into the link that the API expects. @param collection such as `zones/{zone}/disks` */
export function linkTo(reference: unknown, collection: string, place: Place): string {
  const relative = relativeLink(reference);
  if (relative.startsWith("projects/")) return relative;
  return `projects/${place.project}/${inPlace(collection, place)}/${relative}`;
}

/** Fills the project, region and zone into a path. */
export function inPlace(path: string, place: Place): string {
  return path.replace(/\{(\w+)\}/g, (_, key: keyof Place) => {
    const name = place[key];
    if (!name)
      throw new Error(`Cannot determine ${key}: set in this resource, or set provider-level '${key}'.`);
    return name;
  });
}
