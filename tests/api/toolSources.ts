import { join } from "node:path";
import * as ts from "typescript";
import { ROOT } from "../unit/repository.ts";

/** Asks the compiler what the tool's commands return and print. Unlike a sample run, the types cover every case. */
export class ToolSources {
  private readonly program = ts.createProgram([join(ROOT, "cli/main.ts")], compilerOptions());
  private readonly checker = this.program.getTypeChecker();

  /** What a command's `run` returns, such as `0 | 1`. */
  exitCodesOf(command: string): string {
    const [definition] = this.callsIn(command).filter(
      (call) => call.expression.getText() === "defineCommand",
    );
    const run =
      definition?.arguments[0] && this.checker.getTypeAtLocation(definition.arguments[0]).getProperty("run");
    const [signature] = run ? this.checker.getTypeOfSymbol(run).getCallSignatures() : [];
    if (!signature) throw new Error(`cli/commands/${command}.ts does not call defineCommand`);
    // The signature's return type would widen a single code to `number`.
    const types = returnedBy(signature.getDeclaration() as ts.FunctionLikeDeclaration).flatMap(
      (expression) => this.checker.getAwaitedType(this.checker.getTypeAtLocation(expression)) ?? [],
    );
    return this.namesOf(types.flatMap(membersOf)).join(" | ");
  }

  /** The fields of each JSON document that a command prints, as lines such as `.members[].name: string`. */
  jsonDocumentsOf(command: string): string[][] {
    return this.callsIn(command)
      .flatMap((call) => printedAsJson(call) ?? [])
      .map((document) => [...new Set(this.fieldsOf(this.checker.getTypeAtLocation(document), ""))].sort())
      .sort();
  }

  /** Every call in a command's file and in its folder. */
  private callsIn(command: string): ts.CallExpression[] {
    const paths = [`cli/commands/${command}.ts`, `cli/${command}/`].map((path) => join(ROOT, path));
    return this.program
      .getSourceFiles()
      .filter(({ fileName }) => paths.some((path) => fileName.startsWith(path)))
      .flatMap((file) => descendantsOf(file))
      .filter(ts.isCallExpression);
  }

  /** Each alternative of a union gets a line of its own, so that a diff shows which one has changed. */
  private fieldsOf(type: ts.Type, path: string): string[] {
    const isNested = ({ flags }: ts.Type) =>
      (flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
    const members = membersOf(type);
    return [
      ...this.namesOf(members.filter((member) => !isNested(member))).map((name) => `${path}: ${name}`),
      ...members.filter(isNested).flatMap((member) => this.nestedFieldsOf(member, path)),
    ];
  }

  private nestedFieldsOf(type: ts.Type, path: string): string[] {
    const element = this.checker.isArrayLikeType(type) && type.getNumberIndexType();
    if (element) return this.fieldsOf(element, `${path}[]`);
    const value = type.getStringIndexType();
    return [
      ...(value ? this.fieldsOf(value, `${path}.*`) : []),
      ...type
        .getProperties()
        .flatMap((field) => this.fieldsOf(this.checker.getTypeOfSymbol(field), `${path}.${field.name}`)),
    ];
  }

  /** The compiler splits `boolean` into its two values, so this joins them again. */
  private namesOf(types: readonly ts.Type[]): string[] {
    const names = types.map((type) => this.checker.typeToString(type));
    const isBoolean = names.includes("true") && names.includes("false");
    return [
      ...new Set(names.map((name) => (isBoolean ? name.replace(/^(true|false)$/, "boolean") : name))),
    ].sort();
  }
}

function compilerOptions(): ts.CompilerOptions {
  const { config } = ts.readConfigFile(join(ROOT, "tsconfig.package.json"), ts.sys.readFile);
  return ts.parseJsonConfigFileContent(config, ts.sys, ROOT).options;
}

/** The report in `printReport(format, report, …)`, or in `JSON.stringify(report, undefined, 2)`. */
function printedAsJson({ expression, arguments: args }: ts.CallExpression): ts.Expression | undefined {
  if (expression.getText() === "printReport") return args[1];
  return expression.getText() === "JSON.stringify" && args[1]?.getText() === "undefined"
    ? args[0]
    : undefined;
}

function returnedBy({ body }: ts.FunctionLikeDeclaration): ts.Expression[] {
  if (!body) return [];
  if (!ts.isBlock(body)) return [body];
  return descendantsOf(body)
    .filter(ts.isReturnStatement)
    .filter((statement) => ts.findAncestor(statement, ts.isFunctionLike) === body.parent)
    .flatMap(({ expression }) => expression ?? []);
}

function descendantsOf(node: ts.Node): ts.Node[] {
  return node.getChildren().flatMap((child) => [child, ...descendantsOf(child)]);
}

function membersOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}
