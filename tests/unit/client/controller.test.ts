import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { Server, type ServerChannel } from "ssh2";
import { SshController } from "../../../client/controller.ts";
import { accessTo, type Destination } from "../../../client/ssh/access.ts";
import { sshFailure } from "../../../client/ssh/failure.ts";
import { OUTPUT_BEGINS, skipLoginOutput } from "../../../client/ssh/loginOutput.ts";
import { needs } from "../../needs.ts";
import { sshKeyPair } from "./keys.ts";

// The real ssh connects to a server on loopback, which is both the controller and the bastion.

const { test } = needs("ssh");

const [HOST_KEY, DEPLOY_KEY, OTHER_KEY] = [sshKeyPair(), sshKeyPair(), sshKeyPair()];
const LOOPBACK = "127.0.0.1";
/** Nothing listens on this port. */
const CLOSED_PORT = 1;

let respond: (channel: ServerChannel) => void;
let port: number;

const server = new Server({ hostKeys: [HOST_KEY.private] }, (client) => {
  client.on("error", () => undefined);
  client.on("authentication", (attempt) =>
    attempt.method === "publickey" && attempt.username === "deploy"
      ? attempt.accept()
      : attempt.reject(["publickey"]),
  );
  client.on("session", (accept) =>
    accept().on("exec", (acceptCommand) => {
      const channel = acceptCommand();
      let script = "";
      channel.on("data", (chunk: Buffer) => (script += chunk));
      channel.on("end", () => {
        // Every login prints a greeting, as a .bashrc may. Of the script, only a leading `echo` is run.
        channel.write(`Welcome!\nNo newline follows {${/^echo (.*\n)/.exec(script)?.[1] ?? ""}`);
        respond(channel);
      });
    }),
  );
  client.on("tcpip", (accept, reject, { destPort }) => {
    if (destPort !== port) return reject();
    const channel = accept();
    channel.pipe(connect(port, LOOPBACK).on("error", () => undefined)).pipe(channel);
  });
});

beforeAll(async () => {
  await once(server.listen(0, LOOPBACK), "listening");
  port = (server.address() as AddressInfo).port;
});
afterAll(() => void server.close());

function prints(stdout: string, stderr = "", exitCode = 0): void {
  respond = (channel) => {
    channel.stderr.write(stderr);
    channel.write(stdout, () => {
      channel.exit(exitCode);
      channel.end();
    });
  };
}

function controller(changes: Partial<Destination> = {}, options: Record<string, string> = {}) {
  const destination = {
    controller: "controller-0",
    host: LOOPBACK,
    user: "deploy",
    hostKey: HOST_KEY.public,
  };
  const access = accessTo({ ...destination, privateKey: DEPLOY_KEY.private, ...changes });
  return new SshController({ name: "controller-0", version: "3.5.33", members: "" }, () => ({
    ...access,
    options: { ...access.options, Port: String(port), ...options },
  }));
}

const bastion = (changes: object = {}) => ({
  bastion: { host: LOOPBACK, port, user: "deploy", hostKey: HOST_KEY.public, ...changes },
});

const reason = (message: string) => ({ code: "DISK_FULL", message });

test("nothing in an answer can control a terminal or GitHub's runner", async () => {
  prints(
    JSON.stringify({
      answer: "no",
      reasons: ["::error::x", "\x1b[2Ja\nb"].map(reason),
      warning: "##[error]\u202e",
    }),
  );
  expect(await controller().ask("reboot", { holder: "me" })).toEqual({
    answer: "no",
    reasons: [": :error::x", "?[2Ja?b"].map(reason),
    warning: "## [error]?",
  });
});

test("a refusal has its code, and is sanitised too", async () => {
  prints(JSON.stringify({ error: reason("no \x1b[2Jspace") }), "a logout script has the last word\n", 1);
  await expect(controller().ask("compact")).rejects.toMatchObject({
    kind: "failed",
    code: "DISK_FULL",
    message: "DISK_FULL: no ?[2Jspace",
  });
});

test.each<[string, Parameters<typeof prints>, string]>([
  ["an answer that is cut off", ['{"revision": 1'], "invalid-answer"],
  ["an answer of the wrong type", ['{"revision": "1"}'], "invalid-answer"],
  ["an answer of more than 1 MiB", [`{"revision": 1}${" ".repeat(2 ** 20)}`], "invalid-answer"],
  ["sudo's refusal", ["", "sudo: a password is required\n", 1], "sudo-refused"],
  ["a command that a shutdown ends", ["", "", 143], "disconnected"],
])("%s is classified", async (_, output, kind) => {
  prints(...output);
  await expect(controller().ask("stored-revision")).rejects.toMatchObject({ kind });
});

test("a request ends at its time limit", async () => {
  respond = () => undefined;
  await expect(controller().ask("status", {}, 0.3)).rejects.toMatchObject({
    kind: "time-limit",
    message: "no answer after 0.3 s",
  });
});

test("a request does not wait for its time limit if the VM loses power", async () => {
  const relay = createServer((near) => {
    const far = connect(port, LOOPBACK);
    near.on("error", () => undefined).on("close", () => far.destroy());
    near.pipe(far).pipe(near);
    // From then on the VM sends nothing, not even the end of the connection.
    respond = () => far.unpipe(near);
  });
  await once(relay.listen(0, LOOPBACK), "listening");
  // Fewer missed keepalives shorten the test. The option does nothing unless the client sends them.
  const options = { Port: String((relay.address() as AddressInfo).port), ServerAliveCountMax: "1" };
  const request = controller({}, options)
    .ask("status")
    .finally(() => relay.close());
  await expect(request).rejects.toMatchObject({ kind: "disconnected" });
}, 90_000);

test.each<[string, () => SshController, string]>([
  ["another host key", () => controller({ hostKey: OTHER_KEY.public }), "host-key"],
  ["a refused login", () => controller({ user: "stranger" }), "key-refused"],
  ["a closed port", () => controller({}, { Port: String(CLOSED_PORT) }), "port-closed"],
  ["a missing gcloud", () => controller({}, { ProxyCommand: "/nowhere/gcloud" }), "no-gcloud"],
  ["a bastion with another host key", () => controller(bastion({ hostKey: OTHER_KEY.public })), "bastion"],
  ["a bastion that refuses the login", () => controller(bastion({ user: "stranger" })), "bastion"],
  ["a bastion with a closed port", () => controller(bastion({ port: CLOSED_PORT })), "bastion"],
  ["a refused login behind a bastion", () => controller({ ...bastion(), user: "stranger" }), "key-refused"],
  [
    "a VM that the bastion cannot reach",
    () => controller(bastion(), { Port: String(CLOSED_PORT) }),
    "timeout",
  ],
])("ssh's message for %s is classified", async (_, client, kind) => {
  prints("{}");
  await expect(client().ask("compact")).rejects.toMatchObject({ kind });
});

test("a tunnel's failure is recognised whatever log format the user has given gcloud", async () => {
  // In this format, gcloud begins each line with the time.
  const time = '[ "$CLOUDSDK_CORE_CONSOLE_LOG_FORMAT" = standard ] || printf "2026-12-31 22:11:41,054 " >&2';
  const error =
    "ERROR: (gcloud.compute.start-iap-tunnel) You do not currently have an active account selected.";
  const client = controller({}, { ProxyCommand: `sh -c '${time}; echo "${error}" >&2'` });
  const directory = mkdtempSync(join(tmpdir(), "download-"));
  const ownEnv = process.env;
  process.env = { ...ownEnv, CLOUDSDK_CORE_CONSOLE_LOG_FORMAT: "detailed" };
  try {
    const failure = { kind: "tunnel", message: error };
    await expect(client.ask("compact")).rejects.toMatchObject(failure);
    await expect(client.download(join(directory, "data"))).rejects.toMatchObject(failure);
  } finally {
    process.env = ownEnv;
    rmSync(directory, { recursive: true });
  }
});

test("a tunnel or bastion works for an account whose shell runs no commands", async () => {
  prints('{"revision": 1}');
  const directory = mkdtempSync(join(tmpdir(), "download-"));
  const env = jest.replaceProperty(process, "env", { ...process.env, SHELL: "/usr/bin/false" });
  try {
    expect(await controller(bastion()).ask("stored-revision")).toEqual({ revision: 1 });
    prints("data");
    await controller(bastion()).download(join(directory, "data"));
    expect(readFileSync(join(directory, "data"), "utf8")).toBe("data");
  } finally {
    env.restore();
    rmSync(directory, { recursive: true });
  }
});

const IAP = "ERROR: (gcloud.compute.start-iap-tunnel) Error while connecting";
test.each([
  ["ssh: connect to host 10.240.0.10 port 22: Connection timed out", "timeout"],
  ["ssh: connect to host 10.240.0.10 port 22: No route to host", "timeout"],
  [`${IAP} [4003: 'failed to connect to backend'].`, "timeout"],
  [`${IAP} [4047: 'Failed to lookup instance'].`, "timeout"],
  [`${IAP} [4033: 'not authorized'].`, "iap-denied"],
])("%s is the reason given, with the kind %s", (message, kind) => {
  const stderr = `${message}\r\nConnection closed by UNKNOWN port 65535\r\n`;
  expect(sshFailure(stderr, {})).toMatchObject({ kind, message });
});

test("a download is private to the user, and a local error is not blamed on the controller", async () => {
  const directory = mkdtempSync(join(tmpdir(), "download-"));
  const path = join(directory, "data");
  prints("secrets");
  try {
    await controller().download(path);
    expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777]).toEqual(["secrets", 0o600]);
    await expect(controller().download(path)).rejects.toMatchObject({ kind: "local" });
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test("a download loses only the login's text, however it is split into chunks", async () => {
  const data = `data with ${OUTPUT_BEGINS} in it`;
  const sent = Buffer.from(`Welcome!${OUTPUT_BEGINS}${data}`);
  for (let split = 0; split < sent.length; split++) {
    const chunks = Readable.from([sent.subarray(0, split), sent.subarray(split)]);
    expect(await text(skipLoginOutput(chunks))).toBe(data);
  }
});
