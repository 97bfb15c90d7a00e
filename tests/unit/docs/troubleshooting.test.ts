import { SSHD_CONFIG_INVALID } from "../../../core/controller/startupScript.ts";
import { FILES, read } from "../repository.ts";

/** A refusal's first argument is its code; the start guard and the bundle log theirs themselves. */
const SOURCES = [
  ...FILES.filter((file) => /^remote\/.*\.(py|sh)$/.test(file)),
  "core/controller/nodeBundle.ts",
];
const codes = SOURCES.flatMap((file) =>
  [
    ...read(file).matchAll(
      /(?:(?:Refusal|Error|List|Exists)\(\s*"|ERROR |die )([A-Z]{2,}(?:_[A-Z]+)+)(?:: | "|",)/g,
    ),
  ].map(([, code]) => code),
);

/** The program's own errors begin with their code, which may follow the controller's name. */
const programCodes = FILES.filter((file) => /^components\/.*\.ts$/.test(file)).flatMap((file) =>
  [...read(file).matchAll(/(?:`|\}: )([A-Z]{2,}(?:_[A-Z]+)+): /g)].map(([, code]) => code),
);

const codesIn = (page: string) =>
  [...read(page).matchAll(/^\| `([A-Z]+(?:_[A-Z]+)*)` \|/gm)].map(([, code]) => code).sort();

test("error-codes.md has each code of the phases and the program once, and no other", () => {
  expect(codes.length).toBeGreaterThan(80);
  // This code is printed through a constant, which the searches above cannot find.
  const all = new Set([...codes, ...programCodes, SSHD_CONFIG_INVALID]);
  expect(codesIn("docs/operate/error-codes.md")).toEqual([...all].sort());
});

test("each refusal and warning that troubleshooting.md names is one of the program's", () => {
  const program = FILES.filter((file) => /^(components|core)\/.*\.ts$/.test(file))
    .map(read)
    .join("\n");
  const page = read("docs/operate/troubleshooting.md");
  const section =
    page.split(/^## /m).find((text) => text.startsWith("Refused before anything is touched")) ?? "";
  const rows = [
    ...section.split("\n").filter((line) => /^\|(?!---| message | warning )/.test(line)),
    // This error can occur after changes have been made, so its row is in another section of the page.
    ...page.split("\n").filter((line) => line.startsWith("| `--target")),
  ];
  const quotedIn = (row: string) =>
    [...(row.split("|")[1] ?? "").matchAll(/`([^`]+)`/g)].flatMap(([, words = ""]) => words.split("…"));
  // Check that the rows and their messages were found, or reformatting the tables would make this test pass trivially.
  expect(rows.length).toBeGreaterThan(5);
  expect(rows.filter((row) => quotedIn(row).length === 0)).toEqual([]);
  expect(rows.flatMap(quotedIn).filter((words) => !program.includes(words.trim()))).toEqual([]);
});
