import { readFileSync } from "node:fs";
import { mountPoints } from "../../../hosts/mounts.ts";

jest.mock("node:fs", () => ({ readFileSync: jest.fn() }));

test.each([
  [String.raw`/My\040Projects/2\0401/.lab`, "/My Projects/2 1/.lab"],
  [String.raw`/a\011b\134040`, "/a\tb\\040"],
])("the kernel's escapes in %s are decoded", (escaped, path) => {
  jest.mocked(readFileSync).mockReturnValue(`90 24 0:45 / ${escaped} rw,relatime - overlay overlay rw\n`);
  expect(mountPoints()).toContain(path);
});
