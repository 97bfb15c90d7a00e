import * as layout from "../../../../core/controller/layout.ts";
import { read } from "../../repository.ts";

test("the program in remote/ has the same paths", () => {
  const program = read("remote/host/paths.py");
  expect(program).toContain(`LIB = Path("${layout.NODE_LIB_DIR}")\n`);
  const [, files = ""] = /^DECLARED_FILES = \((.*)\)$/m.exec(program) ?? [];
  expect(JSON.parse(`[${files}]`)).toEqual(layout.DECLARED_FILES);
});
