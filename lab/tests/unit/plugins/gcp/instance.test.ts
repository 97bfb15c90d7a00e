import type { Api } from "../../../../plugins/gcp/api.ts";
import { instance } from "../../../../plugins/gcp/instance.ts";
import type { Apis } from "../../../../plugins/gcp/kind.ts";

afterEach(() => jest.restoreAllMocks());

test("a new VM that has stopped is waited for as long as the official plugin waits, and no longer", async () => {
  let minutes = 0;
  jest.spyOn(Date, "now").mockImplementation(() => minutes * 60_000);
  const get = async () => {
    minutes += 7;
    if (minutes > 30) throw new Error("it is still waiting");
    return { status: "TERMINATED" };
  };
  const compute = { change: jest.fn(), get } as unknown as Api;
  const made = jest.fn();
  const wanted = { project: "p", zone: "z", name: "vm", bootDisk: { initializeParams: { image: "i" } } };
  await expect(
    instance.operations?.create?.({ compute } as Apis, "projects/p/zones/z/instances/vm", wanted, made),
  ).rejects.toThrow("timeout while waiting for state to become 'RUNNING' (last state: 'TERMINATED')");
  expect([minutes, made.mock.calls.length]).toEqual([21, 1]);
});
