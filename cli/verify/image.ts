import { at } from "../../core/json.ts";
import { MISSING_IMAGE_ADVICE } from "../../core/plan/lookups.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Finding } from "../health/finding.ts";
import type { ReadResource } from "./computeApi.ts";

/** The setting always has this form. A transform may use one of the provider's shorthands, which the API does not know. */
const IMAGE_PATH = /projects\/[^/]+\/global\/images\/(?:family\/)?[^/]+$/;

/** The declared images of these VMs, each once, as paths in the API. */
export function imagesOf(vms: readonly StateResource[]): string[] {
  const declared = vms.map(({ inputs }) => String(at(inputs, "bootDisk", "initializeParams", "image")));
  return [...new Set(declared.flatMap((image) => IMAGE_PATH.exec(image) ?? []))];
}

/**
 * Running VMs do not need their image. A missing one still fails `verify`, or nobody would notice until a VM is lost.
 *
 * @throws Error if Google does not say.
 */
export async function imageFindings(image: string, read: ReadResource): Promise<Finding[]> {
  if ((await read(image)) !== undefined) return [];
  return [
    {
      id: "image-missing",
      row: ["VM properties", `image ${image}`, "exists"],
      problem: "deleted, so a VM that is lost cannot be recreated",
      advice: MISSING_IMAGE_ADVICE,
    },
  ];
}
