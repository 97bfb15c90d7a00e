import { accessSync, constants } from "node:fs";
import { delimiter, join, relative, resolve } from "node:path";

/** The programs that a test can ask for, with their Debian packages. lab/toolchain/steps/packages.sh installs them. */
export const PACKAGES = {
  curl: "curl",
  jq: "jq",
  promtool: "prometheus",
  pytest: "python3-pytest",
  python3: "python3",
  ssh: "openssh-client",
  "/usr/sbin/sshd": "openssh-server",
  zsh: "zsh",
};

/** Something that a test checks for itself. `what` completes the sentence "they need …". */
interface Condition {
  readonly what: string;
  readonly isMet: () => boolean;
}

export type Need = "Linux" | "root" | keyof typeof PACKAGES | Condition;

function isInstalled(program: string): boolean {
  return (process.env.PATH ?? "").split(delimiter).some((directory) => {
    try {
      accessSync(resolve(directory, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

function conditionOf(need: Need): Condition {
  if (typeof need !== "string") return need;
  if (need === "Linux") return { what: need, isMet: () => process.platform === "linux" };
  if (need === "root") return { what: need, isMet: () => process.getuid?.() === 0 };
  return {
    what: `${need} (on Debian or Ubuntu: sudo apt-get install ${PACKAGES[need]})`,
    isMet: () => isInstalled(need),
  };
}

/**
 * Declares what tests need besides Node.js, git, openssl, bash 3.2 and the POSIX tools. If something is missing, the
 * `test` and `describe` that it returns skip their tests, and it prints a `not run:` line, which lab/bin/test repeats at
 * the end. The needs are checked in order, so a condition can rely on those before it.
 *
 * @example
 * needs("jq").test("one test", () => {});
 * const { test } = needs("Linux", "jq"); // For the whole file.
 */
export function needs(...all: Need[]): { test: jest.It; describe: jest.Describe } {
  const missing = all.map(conditionOf).find(({ isMet }) => !isMet());
  if (!missing) return { test, describe };
  const file = relative(join(import.meta.dirname, ".."), expect.getState().testPath ?? "");
  process.stderr.write(`not run: tests in ${file}: they need ${missing.what}\n`);
  return { test: test.skip, describe: describe.skip };
}
