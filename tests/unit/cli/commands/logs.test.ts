import { generateKeyPairSync } from "node:crypto";
import { type LogsIo, logs, runLogs } from "../../../../cli/commands/logs.ts";
import { readJournal } from "../../../../cli/ssh/readJournal.ts";
import { exportStack } from "../../../../cli/stack/index.ts";
import { captureOutput } from "../../../captureOutput.ts";
import { stackExport } from "../verify/cluster.ts";

jest.mock("../../../../cli/stack");
jest.mock("../../../../cli/ssh/readJournal");
jest.mock("../../../../cli/ssh/access", () => ({
  controllerNamesIn: () => ["controller-0"],
  accessOf: () => ({}),
}));

const at = (second: number, text: string) => `2026-01-31T12:00:0${second}.000009+0000 ${text}`;
const NOON = Date.parse("2026-01-31T12:00:00Z") / 1000;

interface Connection {
  readonly lines?: readonly string[];
  readonly failure?: string;
}

/** Each controller's connections answer in turn. The run is ended when a controller has none left. */
async function run(connections: Record<string, Connection[]>, options: Parameters<typeof runLogs>[1]) {
  const seen = { flags: [] as string[], printed: [] as string[], warnings: [] as string[] };
  const io: LogsIo = {
    async read(controller, flags, onLine) {
      const connection = connections[controller]?.shift();
      if (!connection) throw new Error("Ctrl-C");
      seen.flags.push(flags.join(" "));
      connection.lines?.forEach(onLine);
      return connection.failure;
    },
    print: (line) => seen.printed.push(line),
    warn: (line) => seen.warnings.push(line),
    pause: async (seconds) => void jest.advanceTimersByTime(seconds * 1000),
  };
  const result = await runLogs(Object.keys(connections), options, io).catch((error: Error) => error.message);
  return { result, ...seen };
}

beforeEach(() => jest.useFakeTimers({ now: new Date("2026-01-31T13:00:00Z") }));
afterEach(() => jest.useRealTimers());

test("a controller that cannot be reached is named, and the others are shown", async () => {
  const connections = {
    a: [{ lines: [at(2, "two")] }],
    b: [{ failure: "No route to host" }],
    c: [{ lines: [at(1, "one")] }],
  };
  expect(await run(connections, { since: "1h" })).toMatchObject({
    result: 1,
    printed: [at(1, "one"), at(2, "two")],
    warnings: ["b: its logs are missing: No route to host"],
  });
});

test("--follow reconnects after a reboot, and resumes right after the last line", async () => {
  const a = [
    { lines: [at(1, "earlier")] },
    { lines: [at(2, "stopping")], failure: "Connection closed" },
    { failure: "Connection refused" },
    { lines: [at(3, "started")] },
  ];
  expect(await run({ a }, { since: "1h", follow: true })).toEqual({
    result: "Ctrl-C",
    flags: [
      "--since=1h ago",
      `--follow --no-tail --since=@${NOON + 1}.000010`,
      `--follow --no-tail --since=@${NOON + 2}.000010`,
      `--follow --no-tail --since=@${NOON + 2}.000010`,
    ],
    printed: [at(1, "earlier"), at(2, "stopping"), at(3, "started")],
    warnings: [
      "a: not connected (Connection closed); retrying",
      "a: reconnected",
      "a: not connected (journalctl stopped); retrying",
    ],
  });
});

test.each([
  ["1h30m", "1h30m ago"],
  ["2 days", "2 days ago"],
  ["30 minutes ago", "30 minutes ago"],
  ["2026-01-31 12:00", "2026-01-31 12:00"],
  ["2026-01-31T13:00:00+01:00", `@${NOON}`],
])("--since %s reaches journalctl as %s", async (since, sent) => {
  expect((await run({ a: [{}] }, { since })).flags).toEqual([`--since=${sent}`]);
});

test("a time that journalctl rejects is reported once, also with --follow", async () => {
  const rejects = () => [{ failure: "Failed to parse timestamp: soon" }];
  expect(await run({ a: rejects(), b: rejects() }, { since: "soon", follow: true })).toMatchObject({
    result: expect.stringMatching(/^--since: got soon; give a time such as 30m/),
    warnings: [],
  });
});

test("the command hides a private key of the stack that a controller has logged", async () => {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const privateKeyPem = String(privateKey.export({ type: "pkcs8", format: "pem" }));
  const exported = stackExport(1);
  exported.deployment.resources.push({
    urn: "urn:pulumi:dev::etcd-on-gce::tls:index/privateKey:PrivateKey::etcd-key",
    outputs: { privateKeyPem },
  });
  jest.mocked(exportStack).mockReturnValue(JSON.stringify(exported));
  jest.mocked(readJournal).mockImplementation(async (_access, _flags, onLine) => {
    onLine(at(1, `etcd said ${privateKeyPem.split("\n")[1]}`));
    return undefined;
  });
  expect(await captureOutput(() => logs.run([]))).toMatchObject({
    result: 0,
    stdout: `${at(1, "etcd said [a private key]")}\n`,
  });
});
