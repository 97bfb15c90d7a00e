import { at, jsonOf } from "../../core/json.ts";
import { printable } from "../../core/printable.ts";
import { type HttpAnswer, RequestError } from "./request.ts";

/**
 * Returns the JSON in a successful answer from one of Google's APIs.
 *
 * @throws RequestError with Google's message. A proxy may answer in Google's place, with a page and any status.
 */
export function googleJsonIn({ host, ok, status, text }: HttpAnswer): unknown {
  const body = jsonOf(text);
  if (ok && body !== undefined) return body;
  const fallback = `${host} answered with HTTP ${status}${ok ? ", but not with JSON" : ""}`;
  throw new RequestError(printable(String(at(body, "error", "message") ?? fallback)));
}
