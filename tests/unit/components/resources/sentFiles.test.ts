import { readFileSync } from "node:fs";
import { sentFiles } from "../../../../components/resources/sentFiles.ts";

jest.mock("node:fs", () => {
  const fs = jest.requireActual("node:fs");
  return { ...fs, readFileSync: jest.fn(fs.readFileSync) };
});

test("a checkout with Windows line endings sends the same files", () => {
  const sent = sentFiles("ETCD_LOGGER=zap\n");
  const { readFileSync: real } = jest.requireActual("node:fs");
  jest.mocked(readFileSync).mockImplementation((...args) => real(...args).replaceAll("\n", "\r\n"));
  expect(sentFiles("ETCD_LOGGER=zap\n")).toEqual(sent);
});
