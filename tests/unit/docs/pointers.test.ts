import { FILES, read } from "../repository.ts";
import { anchorsOf } from "./pages.ts";

function exists(reference: string): boolean {
  const [page = "", anchor] = reference.split("#");
  return FILES.includes(page) && (anchor === undefined || anchorsOf(page).includes(anchor));
}

test("no page is a stub that only points to another page", () => {
  const pages = FILES.filter((file) => /^docs\/.*\.md$/.test(file));
  expect(pages).not.toEqual([]);
  const isStub = (text: string) => !/^# /m.test(text) || /this page has moved/i.test(text);
  expect(pages.filter((page) => isStub(read(page)))).toEqual([]);
});

const references = FILES.filter((file) => /\.([jt]s|py|sh|ya?ml)$/.test(file)).flatMap(
  (file) => read(file).match(/docs\/(operate|develop|adr)\/[\w-]+\.md(#[\w-]+)?/g) ?? [],
);

test("messages and comments name pages and anchors that exist", () => {
  expect(references).not.toEqual([]);
  expect(references.filter((reference) => !exists(reference))).toEqual([]);
});
