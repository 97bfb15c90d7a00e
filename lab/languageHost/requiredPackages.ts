import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import pluginPb from "@pulumi/pulumi/proto/plugin_pb.js";

interface Manifest {
  readonly version: string;
  readonly pulumi?: { readonly resource?: boolean; readonly name?: string; readonly version?: string };
}

/** The provider plugins that the `@pulumi` packages in a program's directory ask for. */
export function requiredPackages(programDirectory: string): pluginPb.PackageDependency[] {
  const scope = join(programDirectory, "node_modules/@pulumi");
  return (existsSync(scope) ? readdirSync(scope) : []).flatMap((name) => {
    const { version, pulumi }: Manifest = JSON.parse(readFileSync(join(scope, name, "package.json"), "utf8"));
    if (!pulumi?.resource) return [];
    return new pluginPb.PackageDependency()
      .setKind("resource")
      .setName(pulumi.name ?? name)
      .setVersion(pulumi.version ?? version);
  });
}
