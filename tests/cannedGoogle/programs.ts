import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { shellQuote } from "../../core/controller/shell.ts";

export interface Invocation {
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** Undefined if the program was started through {@link installPrograms}, which passes none. */
  readonly stdin?: string;
}

export interface Ended {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** Returns its stdout or all of its results, or throws its stderr. */
export type Program = (invocation: Invocation) => string | Promise<Ended>;

/** Sends its name, directory, arguments and environment, each ended by NUL, and runs the reply. It starts no Node.js. */
const relay = (port: number) => `#!/bin/bash
# Without its environment, the tool would find this machine's own gcloud. Some builds of bash lack compgen.
names=$(compgen -e) || exit
exec 3<>/dev/tcp/127.0.0.1/${port} || exit 125
words=("\${0##*/}" "$PWD" $# "$@")
for name in $names; do words+=("$name=\${!name}"); done
printf '%s\\0' "\${words[@]}" END >&3
IFS= read -r -d '' reply <&3 || exit 125
eval "$reply"
`;

/** Puts executables into a directory that run these functions in the test's process. Returns a function that stops it. */
export async function installPrograms(dir: string, programs: Record<string, Program>): Promise<() => void> {
  const server = createServer((socket) => {
    let text = "";
    socket.setEncoding("utf8").on("data", async (chunk) => {
      text += chunk;
      if (!text.endsWith("\0END\0")) return;
      const [name = "", cwd = "", count, ...rest] = text.split("\0").slice(0, -2);
      const args = rest.splice(0, Number(count));
      const env = Object.fromEntries(rest.map((pair) => pair.split(/=(.*)/s)));
      const { stdout, stderr, exitCode } = await run(programs[name] as Program, { args, cwd, env });
      socket.end(`printf %s ${shellQuote(stdout)}; printf %s ${shellQuote(stderr)} >&2; exit ${exitCode}\0`);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const script = relay((server.address() as AddressInfo).port);
  for (const name of Object.keys(programs)) writeFileSync(join(dir, name), script, { mode: 0o755 });
  return () => server.close();
}

/** Runs a program in this process, and turns what it throws into its stderr. */
export async function run(program: Program, invocation: Invocation): Promise<Ended> {
  try {
    const result = await program(invocation);
    return typeof result === "string" ? { stdout: result, stderr: "", exitCode: 0 } : result;
  } catch (error) {
    return { stdout: "", stderr: `${(error as Error).message}\n`, exitCode: 1 };
  }
}
