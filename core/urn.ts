/** The parts of a resource's URN. */
export interface UrnParts {
  readonly stack: string;
  /** The Pulumi project. */
  readonly project: string;
  /** The resource's own type, without the types of its parents. */
  readonly type: string;
  readonly name: string;
}

/** Splits a URN, `urn:pulumi:STACK::PROJECT::PARENTS$TYPE::NAME`; the name may itself contain `::`. */
export function parseUrn(urn: string): UrnParts {
  const [stack = "", project = "", types = "", ...name] = urn.replace(/^urn:pulumi:/, "").split("::");
  return { stack, project, type: types.split("$").at(-1) ?? "", name: name.join("::") };
}
