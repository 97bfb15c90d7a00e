import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  refreshFromTracked,
  refreshTemporaryCopy,
  scalarSettings,
  setMirrorChecksum,
} from "../../../commands/shared/stackConfig.ts";

const SUMS = new Map([
  ["3.4.10", "a".repeat(64)],
  ["3.5.33", "b".repeat(64)],
]);
jest.mock("../../../commands/shared/mirrorSums", () => ({ mirrorSums: () => SUMS }));

const SUM = "etcd-on-gce:etcdSha256";
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "stack-config-"));
  mkdirSync(join(directory, "copy"));
});
afterEach(() => rmSync(directory, { recursive: true }));

const copy = () => ({ directory: join(directory, "copy"), file: join(directory, "copy/Pulumi.lab.yaml") });
const settings = () => scalarSettings(copy().file);

describe("the copy of the tracked settings", () => {
  it("follows the tracked file and keeps the salt", () => {
    writeFileSync(copy().file, "encryptionsalt: v1:salt=\n");
    writeFileSync(join(directory, "Pulumi.lab.yaml"), "config:\n  gcp:zone: one\n");
    expect(refreshFromTracked(copy(), directory, "lab")).toBe(false);
    expect(readFileSync(copy().file, "utf8")).toBe("encryptionsalt: v1:salt=\nconfig:\n  gcp:zone: one\n");
    writeFileSync(join(directory, "Pulumi.lab.yaml"), "config:\n  gcp:zone: two\n");
    expect(refreshFromTracked(copy(), directory, "lab")).toBe(true);
    expect(readFileSync(copy().file, "utf8")).toBe("encryptionsalt: v1:salt=\nconfig:\n  gcp:zone: two\n");
  });

  it.each([
    ["temporary.yaml", "tracked", "the lab's"],
    ["temporary.yaml", "edited", "edited"],
    ["Pulumi.lab.yaml", "tracked", "tracked"],
  ])("replaces only an exact copy that is given as --config-file: %s, %s", (name, text, expected) => {
    const given = join(directory, name);
    writeFileSync(join(directory, "Pulumi.lab.yaml"), "tracked");
    writeFileSync(copy().file, "the lab's");
    writeFileSync(given, text);
    const invocation = { projectDir: directory, projectName: "p", stack: "lab", subcommand: "preview" };
    refreshTemporaryCopy(copy(), { ...invocation, args: [`--config-file=${given}`] });
    expect(readFileSync(given, "utf8")).toBe(expected);
  });

  it("keeps its own changes as long as the tracked file is unchanged", () => {
    writeFileSync(join(directory, "Pulumi.lab.yaml"), "config:\n  gcp:zone: one\n");
    refreshFromTracked(copy(), directory, "lab");
    writeFileSync(copy().file, "config:\n  gcp:zone: mine\n");
    expect(refreshFromTracked(copy(), directory, "lab")).toBe(false);
    expect(settings().get("gcp:zone")).toBe("mine");
  });
});

describe("the checksum of the lab's etcd", () => {
  const checked = (text: string) => {
    writeFileSync(copy().file, text);
    setMirrorChecksum(copy());
    return settings();
  };

  it("matches the configured version", () => {
    expect(checked("config:\n  gcp:zone: z\n").get(SUM)).toBeUndefined();
    expect(checked('config:\n  etcd-on-gce:etcdVersion: "3.5.33"\n').get(SUM)).toBe(SUMS.get("3.5.33"));
    expect(checked("config:\n  etcd-on-gce:etcdVersion: v3.5.33\n").get(SUM)).toBe(SUMS.get("3.5.33"));
  });

  it("is not set in a file that is not valid YAML, and the error names the file and the line", () => {
    expect(() => checked("config:\n  gcp:zone: a: b\n")).toThrow(
      new RegExp(`^${copy().file} is not valid YAML: .* at line 2`),
    );
  });

  it("is left alone if the user set it", () => {
    const file = `config:\n  etcd-on-gce:etcdVersion: 3.4.10\n  ${SUM}: ${"f".repeat(64)}\n`;
    expect(checked(file).get(SUM)).toBe("f".repeat(64));
  });

  it("is kept as a whole line of SHA256SUMS, until the version changes", () => {
    const line = `${SUMS.get("3.4.10")}  etcd-v3.4.10-linux-amd64.tar.gz`;
    const file = `config:\n  ${SUM}: ${line}\n`;
    expect(checked(`${file}  etcd-on-gce:etcdVersion: 3.4.10\n`).get(SUM)).toBe(line);
    expect(checked(`${file}  etcd-on-gce:etcdVersion: 3.5.33\n`).get(SUM)).toBe(SUMS.get("3.5.33"));
  });

  it("fails with the command to run if the mirror lacks the version", () => {
    expect(() => checked("config:\n  etcd-on-gce:etcdVersion: 3.5.32\n")).toThrow(
      "lab/bin/lab build etcd 3.5.32",
    );
  });
});
