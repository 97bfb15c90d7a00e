import { existsSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { FILES, ROOT, read } from "../repository.ts";

test.each([
  ["docs/operate/", "docs/README.md"],
  ["docs/develop/", "CONTRIBUTING.md"],
])("each page in %s is listed in %s", (folder, index) => {
  const pages = FILES.filter((file) => file.startsWith(folder));
  expect(pages.length).toBeGreaterThan(5);
  expect(pages.filter((page) => !read(index).includes(`(${relative(dirname(index), page)}`))).toEqual([]);
});

const PAGES = FILES.filter((file) => /^(CONTRIBUTING|(lab|docs\/(develop|adr))\/[\w-]+)\.md$/.test(file));

test("every page for contributors names files that exist, in code spans as well", () => {
  const folders = new Set(FILES.map((file) => file.replace(/\/.*/, "")));
  const missing = PAGES.flatMap((name) =>
    [...read(name).matchAll(/`([\w.-]+\/[\w./-]+)`/g)]
      .map(([, path = ""]) => path)
      .filter((path) => folders.has(path.split("/")[0] ?? "") && !/NAME|3\.7\.0/.test(path))
      .filter((path) => !existsSync(join(ROOT, path))),
  );
  expect(missing).toEqual([]);
});

test("a link whose text is a file's name leads to that file", () => {
  const links = PAGES.flatMap((page) => [
    ...read(page).matchAll(/\[([\w./-]+\.(?:md|[jt]s|py|sh))\]\(([^)#]+)/g),
  ]);
  expect(links).not.toEqual([]);
  const misleading = links.filter(([, text = "", target = ""]) => basename(text) !== basename(target));
  expect(misleading.map(([link]) => link)).toEqual([]);
});
