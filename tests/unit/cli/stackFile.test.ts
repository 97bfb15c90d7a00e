import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readLocalProject } from "../../../cli/init/observe/files.ts";
import { envFileOf } from "../../../cli/stack/environment.ts";
import { keyMismatch, keyWarning } from "../../../cli/stack/secretsKey.ts";

const KEY_URL = "gcpkms://projects/acme/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd";
const KEY = `secretsprovider: ${KEY_URL}\nencryptedkey: Zmlyc3Q=\n`;
const withValue = (value: string) => `config:\n  gcp:value: ${value}\n  gcp:project: acme\n${KEY}`;
const CLEAN = withValue("a");
const RESOURCES = [{ urn: "urn:pulumi:prod::etcd::pulumi:pulumi:Stack::etcd-prod" }];

const ENV = 'export PROJECT=acme\nexport PULUMI_BACKEND_URL="gs://$PROJECT-état"\n';

const asOnWindows = (text: string) => `\ufeff${text.replaceAll("\n", "\r\n")}`;
const ENCODINGS = Object.entries({
  "UTF-8": (text: string) => Buffer.from(asOnWindows(text)),
  "UTF-16LE": (text: string) => Buffer.from(asOnWindows(text), "utf16le"),
  "UTF-16BE": (text: string) => Buffer.from(asOnWindows(text), "utf16le").swap16(),
});

let dir: string;
const write = (text: string | Buffer, name = "Pulumi.prod.yaml") => writeFileSync(join(dir, name), text);
const readByInit = () => readLocalProject(dir, "prod").provider;

function stateWith(encryptedkey: string): string {
  const deployment = {
    secrets_providers: { type: "cloud", state: { url: KEY_URL, encryptedkey } },
    resources: RESOURCES,
  };
  return JSON.stringify({ deployment });
}
const hasKey = (encryptedkey: string) => keyMismatch(stateWith(encryptedkey), { cwd: dir }) === undefined;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-stack-file-"));
  write("name: etcd\n", "Pulumi.yaml");
});
afterEach(() => rmSync(dir, { recursive: true }));

// Pulumi 3.259 accepts each of these files, and reads these values.
test.each<[string, string, unknown]>([
  ["a trailing ---", `${CLEAN}---\n`, "a"],
  ["a second document", `# prod\n---\n${CLEAN}---\nencryptedkey: c2Vjb25k\n`, "a"],
  ["a comment right after a quote", withValue('"100"# GB'), "100"],
  ["comments right after a comma and a bracket", withValue("[a,# one\n    b]# two"), ["a", "b"]],
  ["a list that continues at its key's indent", withValue("[a,\n  b]"), ["a", "b"]],
  ["an unindented map", withValue("{\na: [b,\n\n# one\nc]\n}"), { a: ["b", "c"] }],
  ["JSON that continues at its key's indent", withValue(`'{\n  "a": "#b"\n  }'`), '{ "a": "#b" }'],
  ["a line that ends in an escaped quote", withValue('"[\\"a\\"\n  ]"'), '["a" ]'],
  ["escaped apostrophes in double quotes", withValue(String.raw`"\'a\' \\'b"`), String.raw`'a' \'b`],
  ["a key line inside a string", withValue("'a''\n\nencryptedkey: c2Vjb25k'"), "a'\nencryptedkey: c2Vjb25k"],
  ["quotes and hashes in a block", withValue('|\n    "a"#b\n    \'[c'), '"a"#b\n\'[c\n'],
  ["a merge key", CLEAN.replace("gcp:value: a", '<<: { "gcp:value": a }'), "a"],
  ["a folded encryptedkey", CLEAN.replace("Zmly", ">\n  Zmly"), "a"],
  ["an encryptedkey on two lines", CLEAN.replace("Zmly", "|\n  Zmly\n  "), "a"],
])("a stack file with %s is read as Pulumi reads it", (_, text, value) => {
  for (const saved of [text, ...ENCODINGS.map(([, encode]) => encode(text))]) {
    write(saved);
    expect([hasKey("Zmlyc3Q="), hasKey("c2Vjb25k")]).toEqual([true, false]);
    expect(readByInit()).toEqual({ project: "acme", value });
  }
});

test("Pulumi.yaml is read in the same way", () => {
  write('name: "etcd"# ours\n---\n', "Pulumi.yaml");
  expect(readLocalProject(dir, "prod").name).toBe("etcd");
});

test.each(["[hunter2", "'hunter2", "hunter2: b"])(
  "a file with the broken setting %s is refused without quoting it, and a restore only warns of it",
  (value) => {
    write(`# prod\n---\n${withValue(value)}---\nencryptedkey: c2Vjb25k\n`);
    for (const read of [readByInit, () => hasKey("Zmlyc3Q=")]) {
      expect(read).toThrow(/^cannot read .*Pulumi\.prod\.yaml: .* at line \d+/);
      expect(read).not.toThrow("hunter2");
    }
    expect(keyWarning(stateWith("Zmlyc3Q="), { cwd: dir })).toMatch(/was not compared .*: cannot read/);
  },
);

test.each(["&a [*a]", "&a { b: [*a] }", "&a { <<: *a }"])(
  "the cyclic value %s is refused by name",
  (value) => {
    write(withValue(value));
    expect(readByInit).toThrow(/^cannot read .*: config\.gcp:value.* contains itself; remove the alias \*a$/);
  },
);

test("an alias of another value is read", () => {
  write(withValue("&a [&a b, *a]"));
  expect(readByInit()).toMatchObject({ value: ["b", "b"] });
});

test("the key check does not choose between two keys", () => {
  write(`${CLEAN}encryptedkey: c2Vjb25k\n`);
  expect(() => hasKey("Zmlyc3Q=")).toThrow(/^cannot read .* at line 6/);
});

test("an oddity does not block a stack on Pulumi Cloud, whose file has no key lines", () => {
  write(`config:\n  gcp:value: "it\\'s"\n`);
  const deployment = { secrets_providers: { type: "service" }, resources: RESOURCES };
  expect(keyMismatch(JSON.stringify({ deployment }), { cwd: dir })).toBeUndefined();
});

describe.each(ENCODINGS)("in %s with a byte order mark", (_, encode) => {
  test("init reads every file as it does in plain UTF-8", () => {
    const files = Object.entries({
      "Pulumi.yaml": "name: etcd\nmain: index.ts\n",
      "Pulumi.prod.yaml": withValue("é😀").replace("config:", "config:\n  etcd:controllerCount: 5"),
      "Pulumi.prod.env": ENV,
      "index.ts": "stackSettings()",
    });
    for (const [name, text] of files) write(text, name);
    const plain = readLocalProject(dir, "prod");
    expect(plain).toMatchObject({
      settings: { controllerCount: "5" },
      secretsProvider: KEY_URL,
      envFile: ENV,
    });
    for (const [name, text] of files) write(encode(text), name);
    expect(readLocalProject(dir, "prod")).toEqual(plain);
  });

  test("the file's KMS key is noticed when the state has a passphrase", () => {
    write(encode(CLEAN));
    const deployment = { secrets_providers: { type: "passphrase" }, resources: RESOURCES };
    expect(keyMismatch(JSON.stringify({ deployment }), { cwd: dir })?.inFile).toContain(KEY_URL);
  });

  test("an env file names the same backend", () => {
    write(CLEAN);
    write(encode(ENV), "Pulumi.prod.env");
    expect(envFileOf({ cwd: dir, stack: "prod" })?.backend).toMatch(/^gs:\/\/acme/);
  });
});

test.each<[string, string | Buffer]>([
  ["a word", "hunter2\n"],
  ["a list", "- config: hunter2\n"],
  ["a quoted null", '"null"\n'],
  ["UTF-16 without a byte order mark", Buffer.from(withValue("hunter2"), "utf16le")],
])("a file that is %s is refused by name, without quoting it", (_, content) => {
  write(content);
  expect(readByInit).toThrow(/^cannot read .*Pulumi\.prod\.yaml: .*not a YAML map/);
  expect(readByInit).not.toThrow("hunter2");
  expect(() => hasKey("Zmlyc3Q=")).toThrow(/^cannot read .*Pulumi\.prod\.yaml/);
  write(content, "Pulumi.yaml");
  expect(readByInit).toThrow(/^cannot read .*Pulumi\.yaml: .*not a YAML map/);
});

test.each(["", "\n", "# nothing yet\n", "---\n", "---\n# nothing yet\n...\n", "null\n", "~\n", "{}\n"])(
  "the stack file %j has no settings, as for Pulumi",
  (text) => {
    for (const saved of [text, ...ENCODINGS.map(([, encode]) => encode(text))]) {
      write(saved);
      expect(readByInit()).toEqual({});
    }
  },
);
