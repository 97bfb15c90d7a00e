import { execa } from "execa";
import { LabError } from "./labError.ts";
import { inNetnsSameMounts } from "./netns.ts";

/** The compute API's address inside the lab. */
export const API_URL = "http://127.0.0.1:8700";

/** The lab's one project. */
export const PROJECT = "etcd-lab";

// Any token works. Like GCE, the lab rejects requests that have none.
const AUTH = ["-H", "Authorization: Bearer lab"];

/** The fields of an instance that the lab's commands use. */
export interface Instance {
  readonly name: string;
  readonly status: string;
  readonly zone: string;
  readonly ip: string;
}

/** The API's aggregated list: every zone with its instances. */
interface ZoneList {
  readonly items: Readonly<
    Record<
      string,
      { instances: { name: string; status: string; networkInterfaces: { networkIP: string }[] }[] }
    >
  >;
}

/** Calls the lab's API with curl. Returns undefined if the request fails. */
export async function request(flags: readonly string[], url: string): Promise<string | undefined> {
  const [command = "", ...args] = inNetnsSameMounts([
    "curl",
    "-sS",
    "--max-time",
    "30",
    ...AUTH,
    ...flags,
    url,
  ]);
  const { stdout, failed } = await execa(command, args, { reject: false });
  return failed ? undefined : stdout;
}

/** True if the lab's API responds, with any status. */
export async function apiAnswers(): Promise<boolean> {
  return (await request(["-o", "/dev/null"], `${API_URL}/`)) !== undefined;
}

/** The lab's instances, by name. @throws LabError if the API does not respond. */
export async function listInstances(): Promise<Instance[]> {
  const path = "aggregated/instances";
  const answer = await request(["-f"], `${API_URL}/compute/v1/projects/${PROJECT}/${path}`);
  if (answer === undefined) throw new LabError("the lab's API does not respond; see `lab logs`");
  const zones = Object.entries((JSON.parse(answer) as ZoneList).items);
  return zones
    .flatMap(([zone, { instances }]) =>
      instances.map(({ name, status, networkInterfaces }) => {
        return { name, status, zone: zone.replace("zones/", ""), ip: networkInterfaces[0]?.networkIP ?? "" };
      }),
    )
    .sort((a, b) => a.name.localeCompare(b.name));
}

/** @throws LabError when there is no such instance. */
export async function findInstance(name: string): Promise<Instance> {
  const all = await listInstances();
  const found = all.find((instance) => instance.name === name);
  if (!found)
    throw new LabError(`no instance ${name}; there are ${all.map((i) => i.name).join(", ") || "none"}`);
  return found;
}

/** Calls a path relative to the lab's project, and returns the response. @throws LabError with the API's message. */
export function callApi(method: string, path: string, json?: string): Promise<string> {
  return callService("compute", method, `/${path}`, json);
}

/** Like {@link callApi}, for any of the lab's APIs. `path` is appended to the project's URL as it is. */
export async function callService(
  service: string,
  method: string,
  path: string,
  json?: string,
): Promise<string> {
  const url = `${API_URL}/${service}/v1/projects/${PROJECT}${path}`;
  const body = json === undefined ? [] : ["-H", "Content-Type: application/json", "--data-raw", json];
  const answer = await request(["-X", method, ...body], url);
  if (answer === undefined) throw new LabError("the lab's API does not respond; see `lab logs`");
  const { error } = JSON.parse(answer) as { error?: { message?: string } };
  if (error) throw new LabError(`${path.slice(1)}: ${error.message ?? answer}`);
  return answer;
}
