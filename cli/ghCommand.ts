import { shellQuote } from "../core/controller/shell.ts";

/** The host is named because GH_HOST could select a server whose tokens Google is not told to trust. */
export const GH_API = ["gh", "api", "--hostname", "github.com"];

/** The shell command for a change. The body is piped in, because gh's own flags pair nested fields wrongly. */
export function ghCommand(method: "POST" | "PUT" | "PATCH" | "DELETE", path: string, body?: object): string {
  const call = [...GH_API, "--method", method, path].map(shellQuote).join(" ");
  return body ? `printf '%s' ${shellQuote(JSON.stringify(body))} | ${call} --input -` : call;
}
