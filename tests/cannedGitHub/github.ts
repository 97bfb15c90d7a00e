import { once } from "node:events";
import { createServer } from "node:http";
import type { Json } from "../cannedGoogle/cloud.ts";
import { BRANCH_ROUTES } from "./branches.ts";
import { ENVIRONMENT_ROUTES } from "./environments.ts";
import { REPOSITORY_ROUTES } from "./repository.ts";
import { Request } from "./request.ts";
import { Failure, GitHubState, notFound, REPOSITORY } from "./state.ts";

const ROUTES = [...REPOSITORY_ROUTES, ...ENVIRONMENT_ROUTES, ...BRANCH_ROUTES];

/** GitHub's REST API for one repository, as its reference and its users' reports describe it, with its silent failures. */
export class CannedGitHub extends GitHubState {
  /** The requests that tried to change something. */
  readonly changes: string[] = [];
  /** Requests that have no canned answer. */
  readonly unanswered: string[] = [];
  /** Runs before each request, and may throw a {@link Failure}. */
  onRequest: (line: string) => void = () => {};
  private readonly server = createServer(async (request, response) => {
    const text = Buffer.concat(await request.toArray()).toString();
    const [status, body] = this.reply(request.method ?? "", request.url?.slice(1) ?? "", text);
    response.writeHead(status, { "Content-Type": "application/json" }).end(body);
  });

  /** Serves the real gh, whose setting `http_unix_socket` sends every request to a socket. */
  async listen(socket: string): Promise<void> {
    await once(this.server.listen(socket), "listening");
  }

  stop(): void {
    this.server.close().closeAllConnections();
  }

  reply(method: string, target: string, text: string): [status: number, body: string] {
    try {
      const result = this.call(method, target, text ? JSON.parse(text) : {});
      return result === undefined ? [204, ""] : [200, JSON.stringify(result)];
    } catch (error) {
      if (!(error instanceof Failure)) this.unanswered.push(`${method} ${target}: ${error}`);
      const { status = 500, message } = error as Failure;
      return [status, JSON.stringify({ message, status: String(status) })];
    }
  }

  /** @throws Failure */
  call(method: string, target: string, body: Json = {}): unknown {
    const [path = "", query] = target.split("?");
    const line = `${method} ${path.replace(new RegExp(`repos/${REPOSITORY}(?=/|$)`, "i"), "~")}`;
    this.onRequest(line);
    if (line.includes("repos/")) throw notFound();
    const [pattern, answer] = ROUTES.find(([each]) => each.test(line)) ?? [];
    if (!pattern || !answer) throw new Error("no canned answer");
    const request = new Request(this, new URLSearchParams(query), body);
    if (method !== "GET") {
      this.changes.push(line);
      request.requireAdmin();
    }
    return answer(request, ...(pattern.exec(line) ?? []).slice(1));
  }
}
