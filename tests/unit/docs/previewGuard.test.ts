import { RULES } from "../../../cli/guard/violation.ts";
import { read } from "../repository.ts";

const page = read("docs/operate/changes.md");
const namedIn = (text = "") => [...text.matchAll(/`([a-z]+(?:-[a-z]+)+)`/g)].map(([, name]) => name);

test("the page has a row for each rule, and for no other", () => {
  const section = page.split("\n### The rules\n")[1]?.split("\n#")[0] ?? "";
  const cells = [...section.matchAll(/^\| (`[^|]*) \|/gm)].map(([, cell]) => cell);
  expect(namedIn(cells.join()).sort()).toEqual([...RULES].sort());
});
