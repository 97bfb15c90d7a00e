import { build, cloudOf } from "../build.ts";
import type { Cloud, Scenario } from "../mocks.ts";

const UNPROTECTED = { deletionProtection: "false" };
const NEW_VMS = { ...UNPROTECTED, bootDiskSizeGb: "30" };

const failingWith =
  (message: string): Cloud =>
  (token, asked) => {
    if (token.endsWith(":getAccount")) throw new Error(message);
    return cloudOf(UNPROTECTED)(token, asked);
  };
const DELETED = failingWith("projects/p/serviceAccounts/etcd-controller not found");

const withUniqueId: Scenario["step"] = ({ type }) => (type.endsWith(":Account") ? { uniqueId: "123" } : {});

afterEach(() => jest.restoreAllMocks());

test.each([
  ["a preview", true],
  ["an up", false],
])("%s stops before any VM if the account in the state has been deleted", async (_, isPreview) => {
  const graph = await build(NEW_VMS, UNPROTECTED, DELETED, { isPreview, mayFail: true, step: withUniqueId });
  expect(graph.error).toMatch(/etcd-service-account@p\.iam.* undelete 123`.*`pulumi up --refresh`/s);
  expect(graph.byType(":Instance")).toEqual([]);
  expect(graph.questions.filter((question) => question.startsWith("may-stop"))).toEqual([]);
});

test("a preview that will create the account again, as after a refresh, goes on", async () => {
  const step: Scenario["step"] = ({ type }) => (type.endsWith(":Account") ? "pending" : {});
  const graph = await build(NEW_VMS, UNPROTECTED, DELETED, { isPreview: true, step });
  expect(graph.byType(":Instance")).toHaveLength(3);
});

test("a preview that may not read the account goes on", async () => {
  const denied = failingWith("googleapi: Error 403: Permission 'iam.serviceAccounts.get' denied");
  const graph = await build(NEW_VMS, UNPROTECTED, denied, { isPreview: true });
  expect(graph.byType(":Instance")).toHaveLength(3);
});
