import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { FILES, ROOT, read } from "../repository";

test.each([
  ["docs/operate/", "docs/README.md"],
  ["docs/develop/", "CONTRIBUTING.md"],
])("each page in %s is listed in %s", (folder, index) => {
  const pages = FILES.filter((file) => file.startsWith(folder));
  expect(pages.length).toBeGreaterThan(5);
  expect(pages.filter((page) => !read(index).includes(`(${relative(dirname(index), page)}`))).toEqual([]);
});

test("every page for contributors names files that exist, in code spans as well", () => {
  const pages = [
    "CONTRIBUTING.md",
    "lab/README.md",
    ...FILES.filter((file) => /^docs\/develop\//.test(file)),
  ];
  const folders = new Set(FILES.map((file) => file.replace(/\/.*/, "")));
  const missing = pages.flatMap((name) =>
    [...read(name).matchAll(/`([\w.-]+\/[\w./-]+)`/g)]
      .map(([, path = ""]) => path)
      .filter((path) => folders.has(path.split("/")[0] ?? "") && !/NAME|3\.7\.0/.test(path))
      .filter((path) => !existsSync(join(ROOT, path))),
  );
  expect(missing).toEqual([]);
});
