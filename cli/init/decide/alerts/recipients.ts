// Who gets the alerts' emails, and through which channels.

import { printable } from "../../../../core/printable.ts";
import type { Channel } from "../../../alerts/monitoringApi.ts";
import { faultOf } from "../../../alerts/policies.ts";
import { type CheckResult, warning } from "../../../preflight/checkResult.ts";
import { MONITORING_API } from "../../../preflight/project.ts";
import { peopleOnCall } from "../answers/peopleOnCall.ts";
import type { Situation } from "../answers/situation.ts";

export interface Recipients {
  /** The addresses of `--on-call`, which every policy is to notify. */
  readonly named: readonly string[];
  /** Those for a policy that would have no channel: the people on call, or else the person who runs `init`. */
  readonly fallback: readonly string[];
}

export function recipientsOf(situation: Situation): Recipients {
  const { onCall = [], access } = situation;
  const people = peopleOnCall(situation);
  return {
    named: onCall.flatMap(addressOf),
    fallback: (people.length > 0 ? people : [access.member ?? ""]).flatMap(addressOf),
  };
}

/** A service account has no mailbox. */
export function addressOf(member: string): string[] {
  return /^(?:group|user):(.*)/.exec(member)?.slice(1) ?? [];
}

export function channelsFor(address: string, channels: readonly Channel[]): Channel[] {
  return channels.filter(({ labels }) => labels.email_address?.toLowerCase() === address.toLowerCase());
}

/** The channel to use for an address. An unverified one will do, because a second one would be unverified too. */
export function mailboxOf(address: string, channels: readonly Channel[]): Channel | undefined {
  const enabled = channelsFor(address, channels).filter((channel) => channel.enabled);
  return enabled.find((channel) => !faultOf(channel)) ?? enabled[0];
}

/** gcloud has no command that verifies a channel. */
export function checkVerified(check: string, channel: Channel): CheckResult[] {
  if (faultOf(channel) !== "unverified") return [];
  const call = (method: string, json: string) =>
    `gcloud auth print-access-token | sed 's/^/Authorization: Bearer /' | curl --header @- --header 'Content-Type: application/json' --data '${json}' https://${MONITORING_API}/v3/${channel.name}:${method}`;
  const fix = [
    "have Google send it a code:",
    call("sendVerificationCode", "{}"),
    "Then verify it, with that code in place of CODE:",
    call("verify", '{"code": "CODE"}'),
  ];
  const detail = `Google shows the channel ${printable(channel.displayName)} as unverified, so it gets no alerts`;
  return [warning(check, detail, fix.join("\n"))];
}
