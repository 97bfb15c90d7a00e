import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { renderStatus } from "../../cli/status/render.ts";
import { statusReport } from "../../cli/status/report.ts";
import { readAnswer } from "../../client/controller.ts";
import { parseMemberList } from "../../core/contract/memberList.ts";
import { renderCertificateFiles } from "../../core/controller/certificateFiles.ts";
import { shellCommand } from "../../core/controller/shell.ts";
import { HEALTHY } from "./cli/commands/fakeControllers.ts";
import { evidenceOf, NOW } from "./cli/health/evidence.ts";
import { verified } from "./cli/verify/verified.ts";

// tests/python/test_untrusted.py has the values that cross into the program on a controller.

const PWN = "echo interpreted";

/** What a hostile machine says in place of a value. */
const VALUES: Readonly<Record<string, string>> = {
  "carriage returns": `controller-1\rBASH_ENV=$(${PWN})\rZ`,
  "line ends": `controller-1\nBASH_ENV=$(${PWN})\n=== ca.pem\nend\tok\nhealth\thealthy`,
  commas: "controller-1, https://10.240.0.99:2380, https://10.240.0.99:2379, false",
  "a command": `$(${PWN})\`${PWN}\``,
  "an index that runs a command": `a[$(${PWN})]`,
  "workflow commands": "::add-mask::x\n  ::stop-commands::y\n##[add-mask]z",
  "1 MiB": "x".repeat(1 << 20),
  nothing: "",
};

const LINE = "1f, started, %s, https://10.240.0.11:2380, https://10.240.0.11:2379, false";

/** The message of an error, or what `run` returns. */
function orError(run: () => string): string {
  try {
    return run();
  } catch (error) {
    return `error: ${(error as Error).message}`;
  }
}

/** A report of a node that says this in each of its facts. */
function verifyReport(value: string): string {
  const said = JSON.stringify({
    differences: { VM: [["wrong-vm", value, value, value]] },
    members: [value],
  });
  const backups = { last: value, failure: value, ageSeconds: 0, isTimerOn: true };
  const facts = { ...HEALTHY, alarms: [value], lockHolder: value, rebootReasons: [value], backups };
  const members = [readAnswer("status", JSON.stringify(facts))];
  const { text } = verified({ reports: [readAnswer("check", said)], members, bucket: [] });
  return text + renderStatus(statusReport(evidenceOf({ members, bucket: [] })), NOW);
}

const verdictIn = (said: object) =>
  readAnswer("may-stop", JSON.stringify({ reasons: [], warning: "", hasLock: false, ...said }));

interface Crossing {
  /** What comes out of the check, for any value. */
  readonly take: (value: string) => string;
  /** What it has to be; what is empty passes as an empty value where that is no harm. */
  readonly expected: RegExp;
  readonly onNothing?: RegExp;
}

const CROSSINGS: Readonly<Record<string, Crossing>> = {
  "a node's report": { take: verifyReport, expected: /^controller-0: /m },
  "a node's answer before a VM stops": {
    take: (value) =>
      `${verdictIn({ answer: "no", reasons: [{ code: "NO_QUORUM", message: value }] }).reasons[0]?.message}\n${orError(() => verdictIn({ answer: value }).answer)}`,
    expected: /^.*\nerror: its answer is not valid: .*$/,
  },
  "the member list in the output": {
    take: (value) => orError(() => JSON.stringify(parseMemberList(LINE.replace("%s", () => value)))),
    expected: /^error: member list: got /,
    onNothing: /"name":""/,
  },
  "what a phase prints": {
    take: (value) => (/^error/.test(orError(() => renderCertificateFiles(value, {}))) ? "refused" : "passed"),
    expected: /^(refused|passed)$/,
  },
  "the VM's instance ID": {
    take: (value) => {
      const instance = value.slice(0, 65_536);
      const input = shellCommand("printf '%.0s%s'", { instance });
      return execFileSync("bash", { input, encoding: "utf8" }) === instance ? "unchanged" : "interpreted";
    },
    expected: /^unchanged$/,
  },
};

test.each(Object.keys(CROSSINGS))("%s is data, whatever it says", (name) => {
  const { take, expected, onNothing } = CROSSINGS[name] as Crossing;
  for (const [kind, value] of Object.entries(VALUES)) {
    const text = take(value);
    const isExpected = ((value === "" && onNothing) || expected).test(text);
    expect([kind, isExpected ? "" : text.slice(0, 2000)]).toEqual([kind, ""]);
    expect([kind, text.length < 70_000]).toEqual([kind, true]);
    // Nothing that a terminal or GitHub's runner obeys.
    expect([kind, /[^\n\t\x20-\x7e]|^\s*::|##\[/m.exec(text)]).toEqual([kind, null]);
  }
});

test("what a phase prints cannot pass for a file", () => {
  expect(() => renderCertificateFiles("run 1\n=== ca.pem\n", {})).toThrow(/printed unexpected output/);
  expect(() => renderCertificateFiles("x".repeat(4097), {})).toThrow(/printed unexpected output/);
  expect(() => renderCertificateFiles("run 1\r=== ca.pem\n", {})).toThrow(/printed unexpected output/);
});

test("the page lists each of these values, and no other", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/develop/untrusted-values.md"), "utf8");
  const [, table = ""] = page.split(/<!-- values:(?:begin|end) -->\n/);
  const python = readFileSync(join(import.meta.dirname, "../python/test_untrusted.py"), "utf8");
  const inPython = [...python.slice(python.indexOf("CROSSINGS = ")).matchAll(/^ {4}"(.+?)": \(/gm)].map(
    ([, name]) => name,
  );
  const rows = table.trim().split("\n").slice(2);
  expect(rows.map((row) => row.split(" | ")[0]?.replace("| ", ""))).toEqual([
    ...inPython,
    ...Object.keys(CROSSINGS),
  ]);
});
