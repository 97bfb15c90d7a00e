import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

/**
 * Runs a program on this terminal and returns its exit code: 137 if SIGKILL ended it, and 143 for any other signal.
 * The terminal sends Ctrl-C to the program too. This process waits while the program shuts down.
 *
 * @param onLine gets the program's output and errors in place of the terminal.
 */
export async function foreground(
  argv: readonly string[],
  env = process.env,
  onLine?: (line: string) => void,
): Promise<number> {
  const [command = "", ...args] = argv;
  const child = spawn(command, args, { stdio: onLine ? ["inherit", "pipe", "pipe"] : "inherit", env });
  for (const input of [child.stdout, child.stderr])
    if (input && onLine) createInterface({ input }).on("line", onLine);
  const wait = () => undefined;
  const forward = () => child.kill("SIGTERM");
  process.on("SIGINT", wait).on("SIGTERM", forward);
  try {
    return await new Promise<number>((resolve, reject) => {
      child.on("error", reject);
      child.on("close", (code, name) => resolve(code ?? (name === "SIGKILL" ? 137 : 143)));
    });
  } finally {
    process.off("SIGINT", wait).off("SIGTERM", forward);
  }
}
