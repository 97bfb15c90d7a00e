import type { HostRelease } from "../hosts/backend.ts";
import { invalid, notFound } from "./errors.ts";
import { fingerprint } from "./fingerprint.ts";
import type { Context, Kind } from "./kind.ts";
import { selfLink } from "./paths.ts";
import type { Resource, Store } from "./store.ts";

/** Google's public images: project, family, and the newest image of the family. */
const PUBLIC = [
  ["debian-cloud", "debian-12", "debian-12-bookworm-v20261111"],
  ["debian-cloud", "debian-12-arm64", "debian-12-bookworm-arm64-v20261111"],
  ["debian-cloud", "debian-13", "debian-13-trixie-v20261111"],
  ["debian-cloud", "debian-13-arm64", "debian-13-trixie-arm64-v20261111"],
  ["ubuntu-os-cloud", "ubuntu-2204-lts", "ubuntu-2204-jammy-v20261105"],
  ["ubuntu-os-cloud", "ubuntu-2404-lts-amd64", "ubuntu-2404-noble-amd64-v20261105"],
] as const;

/** A project's custom images. They inherit only the operating system from their source. */
export const images: Kind = {
  scope: "global",
  fields: "name description family labels sourceDisk sourceImage diskSizeGb",
  required: "name",
  builtIn: (project) =>
    PUBLIC.filter(([owner]) => owner === project).map(([, family, name], index) => ({
      kind: "compute#image",
      id: String(7_000_000_000_000_000_001n + BigInt(index)),
      creationTimestamp: `${name.slice(-8, -4)}-${name.slice(-4, -2)}-${name.slice(-2)}T08:00:00.000-08:00`,
      name,
      family,
      status: "READY",
      archiveSizeBytes: "1000000000",
      diskSizeGb: "10",
      architecture: name.includes("arm64") ? "ARM64" : "X86_64",
      // The license identifies the operating system. Disks and custom images inherit it.
      licenses: [selfLink(`projects/${project}/global/licenses/${name.replace(/(-arm64)?-v\d+$/, "")}`)],
      selfLink: selfLink(`projects/${project}/global/images/${name}`),
    })),
  complete(body, at, context) {
    const source = body.sourceDisk
      ? context.store.get(String(body.sourceDisk).replace(/^.*(?=projects\/)/, ""))
      : imageOf(body.sourceImage, at.project, context);
    return {
      ...inherited(source ?? {}),
      diskSizeGb: String(source?.diskSizeGb ?? source?.sizeGb),
      ...body,
      status: "READY",
      archiveSizeBytes: "1000000000",
      labelFingerprint: fingerprint(body.labels),
    };
  },
};

/** The newest image of a family. @throws 404 if the family has none. */
export function familyImage(project: string, family: string, store: Store): Resource {
  const own = store.list(`projects/${project}/global/images/`).map(({ resource }) => resource);
  const newest = [...(images.builtIn?.(project) ?? []), ...own]
    .filter((image) => image.family === family)
    .at(-1);
  if (!newest) throw notFound(`projects/${project}/global/images/family/${family}`);
  return newest;
}

/** Resolves an image reference. A family resolves to its newest image. */
export function imageOf(reference: unknown, ownProject: string, { store }: Context): Resource {
  const [, project = ownProject, family, name = ""] =
    /^(?:.*projects\/([^/]+)\/)?global\/images\/(family\/)?([^/]+)$/.exec(String(reference)) ?? [];
  if (!name) throw invalid("resource.sourceImage", reference, "The URL is malformed.");
  if (family) return familyImage(project, name, store);
  const path = `projects/${project}/global/images/${name}`;
  const found = store.get(path) ?? images.builtIn?.(project).find((image) => image.name === name);
  if (!found) throw notFound(path);
  return found;
}

/** The fields that a disk or image inherits from its source. */
export function inherited({ licenses, architecture }: Resource): Resource {
  return { ...(licenses ? { licenses } : {}), ...(architecture ? { architecture } : {}) };
}

/** The Debian release that a host boots from this disk: 13 if the disk's license says so, and otherwise 12. */
export function hostRelease({ licenses = [] }: Resource): HostRelease {
  return (licenses as string[]).some((license) => license.endsWith("/debian-13-trixie"))
    ? "trixie"
    : "bookworm";
}
