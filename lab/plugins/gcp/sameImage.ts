import type { Plain } from "./fields.ts";

/**
 * True if a disk made from the live image matches the wanted image. The official plugin compares only names. So a
 * family's new image replaces nothing, but a family whose images are not named after it replaces the VM on every `up`.
 */
export function sameImage(live: Plain, wanted: Plain): boolean {
  const parse = (link: Plain) =>
    /projects\/([^/]+)\/global\/images\/(family\/)?([^/]+)$/.exec(String(link)) ?? [];
  const [, project, , image = ""] = parse(live);
  const [, wantedProject, isFamily, name = ""] = parse(wanted);
  if (project !== wantedProject) return false;
  return isFamily ? isOfFamily(image, name) : image === name;
}

function isOfFamily(image: string, family: string): boolean {
  const ubuntu = /^ubuntu-(minimal-)?(\d\d)(\d\d)-[^-]+-(?:([^-]+)-)?v\d+$/.exec(image);
  if (ubuntu) {
    const [, minimal = "", year, month, arch] = ubuntu;
    const suffix = arch === undefined ? "" : `-${arch}`;
    if (family === `ubuntu-${minimal}${year}${month}-lts${suffix}`) return true;
  }
  for (const arch of ["-amd64", "-arm64"]) {
    if (image.includes(arch) !== family.endsWith(arch)) continue;
    if (family.endsWith(arch) && image.includes(family.slice(0, -arch.length))) return true;
  }
  return !/-(amd64|arm64)/.test(image) && image.includes(family);
}
