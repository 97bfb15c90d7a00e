import { needs } from "../../needs.ts";
import { starts } from "./harness/actions.ts";
import { asTemplate, type TestNode } from "./harness/node.ts";
import { runningNode } from "./harness/phases.ts";
import { type Certificates, makeAuthority } from "./harness/pki.ts";

const { test } = needs("Linux", "root");

/** A member whose data is lost never starts with `new` again, whoever starts it. */

let certificates: Certificates;
let running: TestNode;
let node: TestNode;

beforeAll(() => {
  certificates = makeAuthority().issue();
  running = asTemplate(runningNode(certificates));
});

function loseData(): void {
  node.write("/fake/etcd-state", "failed\n");
  node.remove("/var/lib/etcd/member");
}

describe("a converged member whose data is lost", () => {
  beforeEach(() => {
    node = running.copy();
    loseData();
  });

  afterEach(() => expect(starts(node).filter(({ state }) => state === "new")).toEqual([]));

  test.each(["start", "restart", "start --no-block"])("is not started by systemd's %s", (verb) => {
    node.run(["systemctl", ...verb.split(" "), "etcd"]);
    expect(starts(node)).toEqual([]);
  });
});
