import { UNKNOWN } from "../../../policy/plainProps.ts";
import { connectsOverSsh, unpinnedHostKeys } from "../../../policy/sshHostKey.ts";

const pinned = { host: "10.240.0.10", hostKey: "ssh-ed25519 AAAA" };
const problem = (property: string) =>
  `${property}.hostKey: got none; set it to the host's public key, or anyone who answers at that address receives the keys`;

test.each([
  ["a pinned host", { connection: pinned }, []],
  ["a pinned host behind a pinned proxy", { connection: { ...pinned, proxy: pinned } }, []],
  ["a host without a key", { connection: { host: "h" } }, [problem("connection")]],
  ["an empty key", { connection: { host: "h", hostKey: "" } }, [problem("connection")]],
  [
    "a proxy without a key",
    { connection: { ...pinned, proxy: { host: "h" } } },
    [problem("connection.proxy")],
  ],
  ["a connection that is unknown in the preview", { connection: UNKNOWN }, []],
  ["a host key that is unknown in the preview", { connection: { host: "h", hostKey: UNKNOWN } }, []],
  ["no connection at all", {}, [problem("connection")]],
])("%s", (_what, props, problems) => {
  expect(unpinnedHostKeys(props)).toEqual(problems);
});

test("file copies are checked too, and local commands are not", () => {
  const types = ["remote:Command", "remote:CopyFile", "remote:CopyToRemote", "local:Command"];
  expect(types.map((type) => connectsOverSsh(`command:${type}`))).toEqual([true, true, true, false]);
});
