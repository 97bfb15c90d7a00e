import { CATALOGUE } from "../../../cli/health/catalogue.ts";
import { read } from "../repository.ts";

const idsIn = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, id]) => id);

test("command-line.md lists each finding ID once, and no other", () => {
  const tables =
    read("docs/operate/command-line.md").split("## Finding IDs")[1]?.match(/^\|.*/gm)?.join("\n") ?? "";
  expect(idsIn(tables, /`([a-z]+(?:-[a-z]+)+)`/g).sort()).toEqual(Object.keys(CATALOGUE).sort());
});
