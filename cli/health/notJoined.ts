import { PROTECTION_GUIDE } from "../../core/plan/protection.ts";
import { isMember, type Membership } from "../members/membership.ts";
import type { Surveyed } from "../members/survey.ts";
import type { Finding } from "./finding.ts";

/**
 * A controller that is still being added lacks its pinned host key, then its mount, and then its data. It has not lost
 * them, so this replaces the repair that a member would need.
 */
export function orNotJoined(finding: Finding, member: Surveyed, membership: Membership): Finding {
  if (isMember(member, membership)) return finding;
  return {
    id: finding.id,
    problem: `${member.controller.name} has not joined the cluster yet.`,
    advice:
      "If the run that adds it is still going, wait for it. If it has failed, a new run adds it, or removes it if you set controllerCount back. " +
      `Removing it needs steps by hand if it is protected: ${PROTECTION_GUIDE}`,
  };
}
