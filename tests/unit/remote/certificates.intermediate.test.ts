import { issue, type KeyPair, LEAF_EXTENSIONS, makeRoot } from "../../companyPki.ts";
import { needs } from "../../needs.ts";
import { bootstrap, converge, expectFailure, expectSuccess, runningNode } from "./harness/phases.ts";

const { test } = needs("Linux", "root");

const root = makeRoot();
const ca = issue(root);
const signedBy = (issuer: KeyPair) => ({
  ca: ca.cert,
  ...issue(issuer, { name: "etcd-member", extensions: LEAF_EXTENSIONS }),
});

test("a controller trusts an intermediate CA without its root, and not that CA's sibling", () => {
  const node = runningNode(signedBy(ca));
  expectSuccess(converge(node));
  const sibling = issue(root, { name: "Example web CA" });
  expectFailure(bootstrap(node, signedBy(sibling)), /CERTIFICATE_NOT_VALID/);
});
