import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { overlaps, parseCidr } from "../../core/cidr.ts";
import { IAP_SOURCE_RANGE } from "../../core/etcd/topology.ts";
import type { Conditions } from "../api/conditions/conditions.ts";
import type { Resource } from "../api/store.ts";
import { IAP_TUNNEL_GID } from "../hosts/names.ts";

// Imitates `gcloud compute start-iap-tunnel NAME 22 --listen-on-stdin --zone=ZONE --project=PROJECT`, including its
// quirks: it starts slowly, reads nothing until it is connected, always exits with code 0, and exits late after the VM
// has closed the connection.

const API = "http://127.0.0.1:8700";
const LATE_MS = 3_000;

async function ask<T>(path: string): Promise<T | undefined> {
  const answer = await fetch(API + path, { headers: { Authorization: "Bearer lab" } });
  return answer.ok ? ((await answer.json()) as T) : undefined;
}

function refuse(code: number, words: string): void {
  const module = "googlecloudsdk.api_lib.compute.iap_tunnel_websocket";
  console.error(
    `ERROR: (gcloud.compute.start-iap-tunnel) Error while connecting [${code}: '${words}'].\nTraceback (most recent call last):\n${module}.ConnectionCreationError`,
  );
}

/** Real tunnels come from IAP's address range and the lab's do not, so check the firewall rules here instead. */
function letsIapIn({ allowed, sourceRanges, disabled }: Resource): boolean {
  const iap = parseCidr(IAP_SOURCE_RANGE);
  const isSsh = (allowed as { ports?: string[] }[] | undefined)?.some(({ ports }) => ports?.includes("22"));
  const ranges = ((sourceRanges as string[] | undefined) ?? []).map(parseCidr);
  return isSsh === true && disabled !== true && ranges.some((range) => range && iap && overlaps(range, iap));
}

async function main(words: readonly string[]): Promise<void> {
  const command = /^compute start-iap-tunnel (\S+) 22 --listen-on-stdin --zone=(\S+) --project=(\S+)/;
  const [, name, zone, project] = command.exec(words.join(" ")) ?? [];
  if (!project) throw new Error(`the lab's gcloud does not support \`${words.join(" ")}\``);
  const { iap } = (await ask<Conditions>("/lab/v1/conditions")) as Conditions;
  await sleep(iap.startMs);
  if (iap.isRefused) return refuse(4033, "not authorized");
  const compute = `/compute/v1/projects/${project}`;
  const vm = await ask<Resource>(`${compute}/zones/${zone}/instances/${name}`);
  if (vm?.status !== "RUNNING") return refuse(4047, "Failed to lookup instance");
  const rules = await ask<{ items?: Resource[] }>(`${compute}/global/firewalls`);
  if (!rules?.items?.some(letsIapIn)) return refuse(4003, "failed to connect to backend");
  const [{ networkIP = "" } = {}] = vm.networkInterfaces as { networkIP?: string }[];
  process.setgid?.(IAP_TUNNEL_GID);
  const socket = connect(22, networkIP);
  socket.once("error", () => refuse(4003, "failed to connect to backend"));
  socket.once("connect", () => {
    socket.removeAllListeners("error").on("error", () => undefined);
    process.stdin.on("end", () => process.exit(0)).pipe(socket);
    socket.on("close", () => setTimeout(() => process.exit(0), LATE_MS)).pipe(process.stdout);
  });
}

void main(process.argv.slice(2));
