import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LAB_NETNS, netnsOf } from "../../hosts/names.ts";
import { inNetwork } from "../../hosts/namespaces.ts";
import { LabError } from "./labError.ts";
import { LAB_DIR } from "./paths.ts";

// `ip netns exec` mounts the files in a namespace's folder here over those in /etc.
const NAMES = "/etc/netns";

// Google's provider contacts these hosts even with custom endpoints, and retries for minutes if a name does not
// resolve. Mapping them to a closed loopback port makes it fail at once.
const REFUSED_NAMES = [
  "openidconnect.googleapis.com",
  "oauth2.googleapis.com",
  "www.googleapis.com",
  "compute.googleapis.com",
  "iam.googleapis.com",
];

/** True while the lab's network namespace exists. */
export function netnsExists(): boolean {
  return existsSync(join("/run/netns", LAB_NETNS));
}

/**
 * Writes the hosts file and resolv.conf for programs inside the namespace.
 *
 * @param served the address of each host that has a stand-in in the namespace.
 */
export function writeResolverFiles(served: Readonly<Record<string, string>> = {}): void {
  const dir = join(NAMES, LAB_NETNS);
  mkdirSync(dir, { recursive: true });
  const refused = REFUSED_NAMES.filter((name) => !(name in served));
  const entries = Object.entries(served).map(([name, address]) => `${address} ${name}\n`);
  // The first line is for labsOnMachine.
  writeFileSync(
    join(dir, "hosts"),
    `# ${LAB_DIR}\n127.0.0.1 localhost ${refused.join(" ")}\n${entries.join("")}`,
  );
  writeFileSync(join(dir, "resolv.conf"), "nameserver 127.0.0.1\noptions attempts:1 timeout:1\n");
}

/** The directories of all labs on this machine, whether running or abandoned. */
export function labsOnMachine(): string[] {
  const files = existsSync(NAMES) ? readdirSync(NAMES).map((netns) => join(NAMES, netns, "hosts")) : [];
  const firstLines = files.filter(existsSync).map((file) => readFileSync(file, "utf8").split("\n")[0] ?? "");
  const directories = firstLines.map((line) => line.slice(2));
  return directories.filter((dir) => existsSync(join(NAMES, netnsOf(dir))));
}

/**
 * The command line that runs a program inside the namespace, as the same process.
 *
 * @throws LabError if the lab is not running.
 */
export function inNetns(argv: readonly string[]): string[] {
  if (!netnsExists()) throw new LabError("the lab is not running; run `lab/bin/lab boot` (or `npm start`)");
  return ["ip", "netns", "exec", LAB_NETNS, ...argv];
}

/** Like {@link inNetns}, but in this mount namespace: the program's mounts stay visible outside it. */
export function inNetnsSameMounts(argv: readonly string[]): string[] {
  return inNetwork(LAB_NETNS, argv);
}
