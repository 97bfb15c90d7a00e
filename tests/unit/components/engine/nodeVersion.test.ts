import { EtcdCluster } from "../../../../components/index.ts";
import manifest from "../../../../package.json" with { type: "json" };
import { REQUIRED } from "../../core/settings/parsed.ts";

const { engines } = manifest;

const { node } = process.versions;
afterEach(() => {
  Object.defineProperty(process.versions, "node", { value: node });
  jest.restoreAllMocks();
});

test("the cluster refuses a Node.js that is older than package.json allows", () => {
  Object.defineProperty(process.versions, "node", { value: "18.20.8" });
  jest.spyOn(Promise, "withResolvers").mockImplementation(() => {
    throw new TypeError("Promise.withResolvers is not a function");
  });
  expect(() => new EtcdCluster("etcd", REQUIRED)).toThrow(
    `needs Node.js ${engines.node.replace(">=", "")} or later, but this is 18.20.8`,
  );
});
