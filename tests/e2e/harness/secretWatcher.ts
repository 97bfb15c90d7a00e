import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { at, jsonOf } from "../../../core/json.ts";
import { secretSettingsIn } from "./secretSettings.ts";
import { gunzipped, leaks, privateKeyIn } from "./secrets.ts";

/** A secret that can be read without the state's key. It never contains the secret itself. */
export interface PlainSecret {
  readonly what: string;
  /** The first file in which it was seen. */
  readonly file: string;
  /** The path within that file, with resources by their names. */
  readonly property: string;
}

/** Checks the promise that no private key and no secret setting is in the plain state, its history or its backups. */
export class SecretWatcher {
  private readonly labDir: string;
  private readonly backends: Set<string>;
  private readonly settings = new Set<string>();
  /** Each version of a file is read once, and each distinct string is searched, and so reported, once. */
  private readonly seenFiles = new Set<string>();
  private readonly seenStrings = new Set<string>();
  private found: PlainSecret[] = [];

  constructor(labDir: string) {
    this.labDir = labDir;
    this.backends = new Set([join(labDir, "state")]);
  }

  /** Also watches the directory of another `file://` backend. */
  watch(backendDir: string): void {
    this.backends.add(backendDir);
  }

  /** Searches the files that are new or have changed. */
  look(): void {
    for (const [file, bytes] of this.changedFiles(join(this.labDir, "config")))
      if (file.endsWith(".yaml")) this.learnSettings(file, bytes.toString());
    for (const backend of this.backends)
      for (const [file, bytes] of this.changedFiles(join(backend, ".pulumi"))) this.search(file, bytes);
  }

  /** Searches one file of a backend, which may be compressed, or cut off by a kill. */
  search(file: string, bytes: Buffer): void {
    const text = (gunzipped(bytes) ?? bytes).toString();
    for (const [property, value] of stringsIn(jsonOf(text) ?? text, "")) {
      if (this.seenStrings.has(value)) continue;
      this.seenStrings.add(value);
      const format = privateKeyIn(value);
      if (format) this.found.push({ what: `a private key (${format})`, file, property });
      else if (leaks([...this.settings], value).length > 0)
        this.found.push({ what: "a secret setting", file, property });
    }
  }

  /** Returns the secrets for which the current test would fail, and forgets them. For a test that plants one. */
  take(): PlainSecret[] {
    this.look();
    const { found } = this;
    this.found = [];
    return found;
  }

  /** Ends the current test's record. @returns an error if the test has left a secret in the plain state. */
  endTest(): Error | undefined {
    const lines = this.take().map(({ what, file, property }) => `  ${what} at ${property} in ${file}`);
    if (lines.length === 0) return undefined;
    return new Error(
      ["Secrets must not be readable without the state's key, but the watcher found:", ...lines].join("\n"),
    );
  }

  private learnSettings(file: string, text: string): void {
    if (!text.includes("secure:")) return;
    try {
      const passphrase = readFileSync(join(this.labDir, "passphrase"), "utf8").trim();
      for (const secret of secretSettingsIn(text, passphrase)) {
        // The strings that were searched before this secret was known may come up again in a later file.
        if (!this.settings.has(secret)) this.seenStrings.clear();
        this.settings.add(secret);
      }
    } catch (error) {
      // Throwing here could keep the lab from being taken down.
      this.found.push({ what: `a setting that cannot be checked (${error})`, file, property: "config" });
    }
  }

  private *changedFiles(dir: string): Generator<[file: string, bytes: Buffer]> {
    for (const entry of unlessGone(() => readdirSync(dir, { withFileTypes: true })) ?? []) {
      const path = join(dir, entry.name);
      if (entry.isDirectory()) yield* this.changedFiles(path);
      const stats = entry.isFile() ? statSync(path, { throwIfNoEntry: false }) : undefined;
      const version = stats && `${path} ${stats.ino} ${stats.mtimeMs} ${stats.size}`;
      if (!version || this.seenFiles.has(version)) continue;
      const bytes = unlessGone(() => readFileSync(path));
      if (bytes) yield [path, bytes];
      this.seenFiles.add(version);
    }
  }
}

/** A running engine renames and deletes files at any moment. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (at(error, "code") === "ENOENT") return undefined;
    throw error;
  }
}

/** Yields every string and key of a JSON value, with its path. */
function* stringsIn(value: unknown, path: string): Generator<[path: string, text: string]> {
  if (typeof value === "string") yield [path, value];
  if (typeof value !== "object" || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    // Encrypted values are large, and differ in every run, so searching them would take most of the time.
    if (key === "ciphertext" && String(inner).startsWith("v1:")) continue;
    const urn = at(inner, "urn");
    yield [path, key];
    yield* stringsIn(inner, typeof urn === "string" ? (urn.split("::").pop() ?? "") : `${path}.${key}`);
  }
}

const watchers: SecretWatcher[] = [];

/** Returns a watcher for a lab, which fails any Jest test that leaves a secret in that lab's plain state. */
export function watchSecrets(labDir: string): SecretWatcher {
  const watcher = new SecretWatcher(labDir);
  watchers.push(watcher);
  return watcher;
}

function failOnPlainSecrets(): void {
  const error = watchers.map((watcher) => watcher.endTest()).find(Boolean);
  if (error) throw error;
}

// Importing the harness registers the hooks, so no test file can forget them. The benchmarks import it without Jest.
if (typeof afterEach === "function") {
  // A leak in `beforeAll` must not be taken for one that the first test has planted.
  beforeEach(failOnPlainSecrets);
  afterEach(failOnPlainSecrets);
}
