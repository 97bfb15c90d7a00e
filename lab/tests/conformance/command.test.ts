import { homedir, userInfo } from "node:os";
import { basename } from "node:path";
import { needs } from "../../../tests/needs.ts";
import { Provider } from "./harness/provider.ts";
import { type MakeRecording, readRecordings } from "./harness/recordings.ts";
import { freePort, SSHD_NEEDS, type SshServer, startSshServer } from "./harness/sshServer.ts";
import { mapStrings, secret, UNKNOWN, unsecret, type WireMap } from "./harness/wire.ts";

const { test } = needs(...SSHD_NEEDS);

const { makes, diffs, baseOf } = readRecordings("command");
const command = Provider.start("command");
let server: SshServer;
let closedPort: number;

beforeAll(async () => {
  server = await startSshServer();
  closedPort = await freePort();
});
afterAll(() => server?.stop());

describe("check", () => {
  test.each(makes.map((make) => [make.case, make] as const))("%s", async (_, recording) => {
    const { inputs, failures } = await command.check(recording.type, recording.inputs);
    // The stand-in must reject the same inputs, though its wording may differ.
    expect(failures).toHaveLength(recording.failures?.length ?? 0);
    if (failures.length === 0) expect(inputs).toEqual(unredact(recording.checked ?? {}));
  });
});

describe("diff", () => {
  test.each(diffs.map((diff) => [`${diff.case} ${JSON.stringify(diff.change)}`, diff] as const))(
    "%s",
    async (_, recording) => {
      const base = baseOf(recording);
      const old = {
        id: base.id ?? "",
        inputs: unredact(base.checked ?? {}),
        outputs: unredact(base.created ?? {}),
      };
      const { inputs } = await command.check(recording.type, { ...base.inputs, ...recording.change });
      const { changes, diffs: properties, replaces, deleteBeforeReplace, detailed } = recording;
      const difference = await command.diff(recording.type, old, inputs);
      expect(difference).toEqual({ changes, diffs: properties, replaces, deleteBeforeReplace, detailed });
    },
  );
});

describe("create", () => {
  // The engine never calls Create with inputs that Check rejected.
  const created = makes.filter((make) => !make.failures);
  test.each(created.map((make) => [make.case, make] as const))("%s", async (_, recording) => {
    const news = {
      ...recording.inputs,
      connection: reachable(recording, recording.inputs.connection as WireMap),
    };
    const making = command.make(recording.type, news);
    if (recording.createError !== undefined) {
      const message = await making.then(
        () => "created",
        (error: Error) => error.message,
      );
      expect(inAnyOrder(message)).toEqual(inAnyOrder(here(recording.createError)));
      return;
    }
    const { id, outputs } = await making;
    expect(id).toMatch(/^r[0-9a-f]{8}$/);
    const connection = reachable(recording, unsecret(recording.created?.connection) as WireMap);
    const { connection: madeWith, ...rest } = outputs;
    expect(unsecret(madeWith)).toEqual({ ...connection, privateKey: secret(connection.privateKey ?? null) });
    const { connection: _recorded, ...expected } = recording.created ?? {};
    expect(mapStrings(rest, cut)).toEqual(mapStrings(expected, here));
  });
});

test("an update runs update, falling back to create; a preview runs nothing and knows only the inputs", async () => {
  const connection = server.connection();
  const old = await command.make("command:remote:Command", { connection, create: "echo first" });
  const update = async (inputs: WireMap, preview = false) => {
    const checked = await command.check("command:remote:Command", { connection, ...inputs });
    return (await command.update("command:remote:Command", old, checked.inputs, preview)).outputs;
  };
  expect((await update({ create: "exit 1", update: "cat", stdin: "in" })).stdout).toBe("in");
  expect((await update({ create: "echo again" })).stdout).toBe("again");
  expect((await update({ create: "exit 1" }, true)).stdout).toBe(UNKNOWN);
});

test("output is logged line by line, as the logging property says", async () => {
  const from = command.log.length;
  const create = "echo out; printf 'one\\r\\ntwo' >&2";
  await command.make("command:remote:Command", {
    connection: server.connection(),
    create,
    logging: "stderr",
  });
  expect(command.log.slice(from)).toEqual(["one", "two"]);
});

/**
 * The recordings redacted private keys together with their secret wrapper, though the plugin's schema marks them
 * secret.
 */
function unredact(properties: WireMap): WireMap {
  const connection = unsecret(properties.connection) as WireMap;
  return {
    ...properties,
    connection: secret({ ...connection, privateKey: secret(connection.privateKey ?? null) }),
  };
}

/** Points a recorded connection at this suite's server, since the original address and keys were not recorded. */
function reachable(recording: MakeRecording, connection: WireMap): WireMap {
  const keys: Readonly<Record<string, string>> = {
    "wrong user key": server.otherPrivateKey,
    "garbage private key": "nonsense",
  };
  const { hostKey, port } = connection;
  const known = hostKey !== undefined && !/host key$/.test(recording.case);
  return {
    ...connection,
    host: "127.0.0.1",
    user: server.user,
    port: port === 2222 ? closedPort : server.port,
    privateKey: keys[recording.case] ?? server.privateKey,
    ...(known ? { hostKey: server.hostKeys.ed25519 } : {}),
  };
}

/** Replaces the address, shell and home directory in a recorded text with this machine's. */
function here(text: string): string {
  const shell = userInfo().shell ?? "";
  return text
    .replace("10.240.0.10:2222", `127.0.0.1:${closedPort}`)
    .replace("bash /bin/bash /root", `${basename(shell)} ${shell} ${homedir()}`);
}

/** sshd sends stdout and stderr as they arrive, so their relative order is random. */
function inAnyOrder(message: string): string[] {
  return message.split("\n").sort();
}

/** The recording kept 60 characters of a long output. */
function cut(text: string): string {
  return /^x{61,}$/.test(text) ? `${text.slice(0, 60)}…` : text;
}
