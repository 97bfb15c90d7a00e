import { parseArgs } from "node:util";
import type { Ended, Invocation } from "../cannedGoogle/programs.ts";
import type { CannedGitHub } from "./github.ts";

/** `gh api`, as gh 2.102.0 behaves. tests/soak/logins.test.ts runs the shared cases with the real one. */
export function quickGh(github: CannedGitHub, { args, env }: Invocation, stdin: string): Ended {
  const text = { type: "string" } as const;
  const { values, positionals } = parseArgs({
    args: [...args],
    options: { hostname: text, method: text, input: text, jq: text, silent: { type: "boolean" } },
    allowPositionals: true,
  });
  const [command, path = "", ...rest] = positionals;
  if (command !== "api" || rest.length > 0) throw new Error(`unknown command: gh ${args.join(" ")}`);
  const method = values.method ?? (values.input ? "POST" : "GET");
  const [status, body] = github.reply(method, path, values.input === "-" ? stdin : "");
  if (status >= 300)
    return { stdout: body, stderr: `gh: ${JSON.parse(body).message} (HTTP ${status})\n`, exitCode: 1 };
  if (values.silent) return { stdout: "", stderr: "", exitCode: 0 };
  const isColoured = !["", "0"].includes(env.CLICOLOR_FORCE ?? "") || (env.GH_FORCE_TTY && !env.NO_COLOR);
  const json = isColoured ? body.replace(/^[{[]/, "\x1b[1;37m$&\x1b[m") : body;
  return { stdout: values.jq ? `${JSON.parse(body)[values.jq.slice(1)]}\n` : json, stderr: "", exitCode: 0 };
}
