import { ourFiles, PROGRAM_FILES, usersFiles } from "../scripts/newRepository/files.ts";
import { writeFiles } from "../scripts/newRepository/write.ts";

/** Writes the text files of `npm run new`, which needs neither a build nor npm. `installInto` adds the package. */
export function generateInto(dir: string): void {
  writeFiles(dir, {
    ...usersFiles(),
    ...PROGRAM_FILES,
    ...ourFiles(),
    "package.json": '{ "type": "module" }',
  });
}
