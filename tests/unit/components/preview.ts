import { CLOUD, type Cloud, type Graph, stackGraphOf } from "./mocks.ts";

/**
 * Previews a whole stack, whose exports are what `program` returns. The preview may be refused.
 *
 * @param isNew whether the preview would create the resource with this name.
 */
export function previewOf(
  program: () => unknown,
  isNew = (name: string) => !name.endsWith("self"),
  lastOutputs: Readonly<Record<string, unknown>> = {},
  cloud: Cloud = CLOUD,
): Promise<Graph> {
  return stackGraphOf(program, lastOutputs, cloud, {
    isPreview: true,
    mayFail: true,
    step: ({ name }) => (isNew(name) ? "pending" : undefined),
  });
}
