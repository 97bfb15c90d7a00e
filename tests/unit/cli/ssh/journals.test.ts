import { generateKeyPairSync } from "node:crypto";
import { Journals, withoutKeys } from "../../../../cli/ssh/journals.ts";

const at = (second: number, text: string) => `2026-01-31T12:00:0${second}.000000+0000 ${text}`;

test("several journals are merged in time order", () => {
  const journals = new Journals();
  journals.add("controller-0", at(1, "one"));
  journals.add("controller-0", at(3, "three"));
  journals.add("controller-1", at(2, "two"));
  journals.add("controller-0", "  and more of three");
  journals.add("controller-1", at(4, "four"));
  expect(journals.take("2026-01-31T12:00:03.500Z")).toEqual([
    at(1, "one"),
    at(2, "two"),
    `${at(3, "three")}\n  and more of three`,
  ]);
  expect(journals.take()).toEqual([at(4, "four")]);
  expect(journals.take()).toEqual([]);
});

test("no line of the stack's private keys is printed", () => {
  const { privateKey } = generateKeyPairSync("ec", {
    namedCurve: "P-256",
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
    publicKeyEncoding: { type: "spki", format: "pem" },
  });
  // As the engine exports a secret: JSON in a string.
  const exported = JSON.stringify({ plaintext: JSON.stringify(privateKey) });
  const [, first = "", second = ""] = privateKey.split("\n");
  expect(withoutKeys(exported)(`etcd said ${first}, then ${second}.`)).toBe(
    "etcd said [a private key], then [a private key].",
  );
  expect(withoutKeys("{}")("etcd said nothing")).toBe("etcd said nothing");
});
