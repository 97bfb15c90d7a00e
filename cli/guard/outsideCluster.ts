// The resources that a team has added to the program. The plan knows nothing about them.

import { controllerTags } from "../../core/etcd/topology.ts";
import { record } from "../../core/json.ts";
import { ownAccountId } from "../../core/plan/vmShape.ts";
import {
  addedDenial,
  type Controllers,
  controllersAmong,
  extraAccess,
  type FirewallRule,
  isHidden,
  lostAccess,
  networkName,
} from "../firewallRules.ts";
import { type Change, isOutsideCluster, recordedOutputs, TYPES } from "./changes.ts";
import { UNKNOWN_VALUE } from "./preview.ts";

/** A change outside the cluster that asks for a second look. */
export interface OutsideChange {
  readonly caution: "loss-outside-cluster" | "etcd-port-opened" | "network-access-closed";
  readonly detail: string;
}

export function changesOutsideCluster(changes: readonly Change[]): OutsideChange[] {
  // A routine run only reruns Commands. Their outputs are unknown in its preview, but do not change.
  const hasNewValues = (among: readonly Change[]) =>
    among.some(
      (change) =>
        /^(gcp|tls|random):/.test(change.type) &&
        (change.op === "create" || (change.op === "replace" && !isDueToUnknowns(change))),
    );
  const outside = changes.filter(({ urn }) => isOutsideCluster(urn));
  // A copy of a renewed certificate may be replaced, but not a database whose new key this run creates.
  const isReplacedForOwn = (change: Change) =>
    change.op === "replace" &&
    !change.old?.retainOnDelete &&
    hasNewValues(outside.filter(({ type }) => !type.startsWith("tls:")));
  const losses = outside
    .filter(
      ({ type, old, new: now }) => !/^(pulumi|command|tls):/.test(type) && (now ?? old)?.custom !== false,
    )
    .filter((change) => isLoss(change, hasNewValues(changes)) || isReplacedForOwn(change));
  return [
    ...losses.map(({ op, name, type }): OutsideChange => {
      return { caution: "loss-outside-cluster", detail: `${name} (${type.split(":").at(-1)}) is ${op}d` };
    }),
    ...firewallChanges(outside, changes),
  ];
}

/**
 * Whether a resource outside the cluster is lost. `restore` uses the same rule.
 *
 * @param mayInputsChange whether an unknown input may get a new value, which would cost a VM its boot disk.
 */
export function isLoss(change: Change, mayInputsChange: boolean): boolean {
  const { op, type, old } = change;
  if (old?.retainOnDelete) return false;
  if (op !== "replace") return op === "delete";
  const isDisk = /^gcp:compute\/(disk|regionDisk):/.test(type);
  const isVm = /^gcp:compute\/instance(From\w+)?:/.test(type);
  return isDisk || (isVm && mayInputsChange) || !isDueToUnknowns(change);
}

/** A preview shows a replacement if an input is not known yet, such as a member's new ID or a recreated VM's address. */
function isDueToUnknowns({ old, new: now, replaceReasons }: Change): boolean {
  if (old?.taint) return false;
  const inputs = now?.inputs ?? {};
  const causes = replaceReasons.length > 0 ? replaceReasons.map((name) => inputs[name]) : [inputs];
  return causes.every((value) => JSON.stringify(value ?? null).includes(UNKNOWN_VALUE));
}

function firewallChanges(outside: readonly Change[], changes: readonly Change[]): OutsideChange[] {
  const outputs = recordedOutputs(changes);
  const networks = outputs.flatMap(({ networkSelfLink: link }) => (link ? networkName(link) : []));
  const mayBeInNetwork = ({ network }: FirewallRule) =>
    networks.length === 0 || [network, ...networks].some(isHidden) || networks.includes(networkName(network));
  const controllers = controllersIn(outputs, changes);
  // A rule that does not exist, or is in another network, neither allows nor denies anything.
  const inNetwork = (rule: FirewallRule = {}) => (mayBeInNetwork(rule) ? rule : {});
  return outside.flatMap(({ type, op, name, old, new: now }) => {
    if (type !== TYPES.firewall || op === "same" || (op === "delete" && old?.retainOnDelete)) return [];
    const [before, after] = [inNetwork(old?.inputs), inNetwork(op === "delete" ? {} : now?.inputs)];
    const opened = extraAccess(after, [before], controllers);
    const closed = addedDenial(before, after, controllers) || lostAccess(before, after, controllers);
    const advice = "Unless you intend that, give it target tags that only your own VMs have";
    const found: OutsideChange[] = [];
    if (opened) found.push({ caution: "etcd-port-opened", detail: `${name} ${opened}. ${advice}` });
    if (closed) found.push({ caution: "network-access-closed", detail: `${name} ${closed}` });
    return found;
  });
}

/** The controllers as the last run left them, and as this run declares them. */
function controllersIn(
  outputs: readonly Readonly<Record<string, unknown>>[],
  changes: readonly Change[],
): Controllers {
  const all = outputs.map(({ settings }) => record(settings));
  const declared = controllersAmong(
    changes.flatMap(({ type, urn, new: now }) =>
      type === TYPES.vm && !isOutsideCluster(urn) ? [record(now?.inputs)] : [],
    ),
  );
  const tags = all.flatMap(({ namePrefix = "", networkTags = [] }) => [
    ...controllerTags(String(namePrefix)),
    ...[networkTags].flat().map(String),
  ]);
  const accounts = all.map(({ namePrefix = "", serviceAccountEmail }) =>
    String(serviceAccountEmail || ownAccountId(String(namePrefix))),
  );
  const addresses = outputs.flatMap(({ endpoints = [] }) => String(endpoints).match(/\d+(\.\d+){3}/g) ?? []);
  return {
    tags: [...tags, ...declared.tags],
    accounts: [...accounts, ...declared.accounts],
    addresses: [...addresses, ...declared.addresses],
  };
}
