import { httpRequest } from "../../../../client/http/request.ts";

// Prints the answer for a URL. Node.js reads NODE_EXTRA_CA_CERTS only when it starts, so a test needs another process.

const [url = "", json] = process.argv.slice(2);
const limitMs = Number(process.env.LIMIT_MS ?? 300_000);
httpRequest(new URL(url), { accessToken: "secret-token", json, limitMs }).then(
  (answer) => console.log(JSON.stringify(answer)),
  (error: Error) => console.log(error.message),
);
