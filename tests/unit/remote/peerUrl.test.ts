import { questionScript } from "../../../components/controllerQuestions";
import { actions } from "./harness/actions";
import { declaredMembers, type Member, SEED, setCluster, takeDown } from "./harness/cluster";
import { asTemplate, type RunResult, type TestNode } from "./harness/node";
import {
  converge,
  expectFailure,
  expectSuccess,
  LISTENING,
  membership,
  OTHERS,
  reasonsOf,
  runningNode,
} from "./harness/phases";
import { type Certificates, makeAuthority } from "./harness/pki";

// Somebody has given a member another peer URL by `etcdctl member update`. It is the same member.

const [OWN, OTHER, THIRD] = SEED;
const BY_NAME = "https://controller-0:2380";

let certificates: Certificates;
let running: TestNode;
let node: TestNode;

beforeAll(() => {
  certificates = makeAuthority().issue();
  running = asTemplate(runningNode(certificates));
  running.write("/var/lib/etcd/member/snap/db", "its data");
});

beforeEach(() => {
  node = running.copy();
});

/** The way back, as a phase tells it. */
const reason = ({ id, name, ip }: Member, peerUrls: string) =>
  `the cluster lists ${name} with the peer URL ${peerUrls}, and the settings have https://${ip}:2380; ` +
  `run 'etcdctl member update ${id} --peer-urls=https://${ip}:2380' on a controller`;

function expectRefusal(run: RunResult, reasons: readonly string[]): void {
  expectFailure(run, "ERROR PEER_URL_CHANGED: refused, ");
  expect(reasonsOf(run)).toEqual(reasons);
  expect(actions(node)).toEqual([]);
}

afterEach(() =>
  expect(node.list("/mnt/disks/etcd").filter((name) => name.startsWith("archive-"))).toEqual([]),
);

describe("a running member is left running, and the phase refuses with the line that sets it right,", () => {
  test.each([
    ["a name", BY_NAME],
    ["a name in capitals", "https://CONTROLLER-0.internal:2380"],
    ["another port", "https://10.240.0.10:2390"],
    ["a second one after it", `https://10.240.0.10:2380,${BY_NAME}`],
    ["a second one before it", `${BY_NAME},https://10.240.0.10:2380`],
  ])("when its peer URL is %s", (_what, peerUrls) => {
    setCluster(node, [{ ...OWN, peerUrls }, OTHER, THIRD]);
    expectRefusal(converge(node), [reason(OWN, peerUrls)]);
  });

  test("when it has another name as well", () => {
    setCluster(node, [{ ...OWN, name: "somebody", peerUrls: BY_NAME }, OTHER, THIRD]);
    expectRefusal(converge(node), [reason(OWN, BY_NAME)]);
  });

  test("when its process says nothing: its name tells", () => {
    setCluster(node, [{ ...OWN, peerUrls: BY_NAME }, OTHER, THIRD]);
    node.write("/fake/etcd-state", "activating\n");
    expectRefusal(converge(node, {}, OTHERS), [reason(OWN, BY_NAME)]);
  });

  test("when it is another member's, before this one restarts", () => {
    const peerUrls = `https://10.240.0.12:2380,https://controller-2:2380`;
    setCluster(node, [OWN, OTHER, { ...THIRD, peerUrls }]);
    node.declare("INITIAL_CLUSTER_TOKEN=etcd-cluster-0\nETCD_PRE_VOTE=true\n");
    expectRefusal(converge(node), [reason(THIRD, peerUrls)]);
  });
});

// etcdctl tells these as they were typed, and the list as a whole counts as none.
test.each(["https://[fd00::10]:2380", "HTTPS://10.240.0.10:2380", "https://10.240.0.10:2380/"])(
  "a member with the peer URL %s is left running",
  (peerUrls) => {
    setCluster(node, [{ ...OWN, peerUrls }, OTHER, THIRD]);
    converge(node);
    expect(actions(node)).toEqual([]);
  },
);

test("a member with another name alone is as declared", () => {
  setCluster(node, [{ ...OWN, name: "somebody" }, OTHER, THIRD]);
  expectSuccess(converge(node));
  expect(actions(node)).toEqual([]);
});

describe("without its data,", () => {
  beforeEach(() => {
    node.write("/fake/etcd-state", "inactive\n");
    node.remove("/var/lib/etcd/member");
  });

  test("a member does not join as another one beside itself", () => {
    setCluster(node, [{ ...OWN, peerUrls: BY_NAME }, OTHER, THIRD]);
    expectRefusal(converge(node), [reason(OWN, BY_NAME)]);
  });
});

test("the last phase removes no declared member that has another peer URL", () => {
  const peerUrls = "https://controller-2:2380";
  setCluster(node, [OWN, OTHER, { ...THIRD, peerUrls }]);
  expectRefusal(membership(node), [reason(THIRD, peerUrls)]);
});

test("no VM goes while a member has another peer URL", () => {
  const peerUrls = "https://controller-2:2380";
  setCluster(node, [OWN, OTHER, { ...THIRD, peerUrls }]);
  const asked = { name: OWN.name, version: "", members: declaredMembers() };
  const stdin = questionScript("may-stop", {
    ...asked,
    target: OTHER.name,
    holder: "test",
    deletesData: false,
  });
  // Asked by that name, which only the VPC knows, it does not answer.
  expect(JSON.parse(node.run(["bash", "-s"], { stdin, listening: LISTENING }).stdout).reasons).toEqual([
    `PEER_URL_CHANGED: ${reason(THIRD, peerUrls)}`,
    "MEMBER_UNHEALTHY: https://controller-2:2379 is not healthy",
  ]);
});

test("a member that is off and was removed is no one's other peer URL", () => {
  takeDown(node, THIRD.ip);
  setCluster(node, [OWN, OTHER]);
  expectSuccess(converge(node, {}, [OTHER.ip]));
});
