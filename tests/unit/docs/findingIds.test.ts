import { FINDING_IDS } from "../../../cli/health/finding";
import { FILES, read } from "../repository";

const idsIn = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, id]) => id);

test("findings.md lists each finding ID once, and no other", () => {
  const tables =
    read("docs/operate/findings.md").split("## Finding IDs")[1]?.match(/^\|.*/gm)?.join("\n") ?? "";
  const ofVerify = FILES.filter((file) => file.startsWith("cli/verify/"))
    .map(read)
    .join("\n");
  const used = [
    ...FINDING_IDS,
    ...idsIn(ofVerify, /(?:\bid: |[?:] \[)"([a-z]+(?:-[a-z]+)+)"/g),
    ...idsIn(read("remote/requests/check.py"), /(?:yield|else) "([a-z]+(?:-[a-z]+)+)"/g),
  ];
  expect(idsIn(tables, /`([a-z]+(?:-[a-z]+)+)`/g).sort()).toEqual([...new Set(used)].sort());
});
