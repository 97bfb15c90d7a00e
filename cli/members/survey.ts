import type { ControllerError, FailureKind } from "../../client/errors.ts";
import type { MemberStatus } from "../../client/requests.ts";
import { NO_CONTROLLERS } from "../clusterState.ts";
import type { StackController } from "./stackController.ts";

const LIST = new Intl.ListFormat("en-GB");

/** A controller that has answered. */
export interface Reached {
  readonly controller: StackController;
  readonly status: MemberStatus;
}

/** A controller with its status, or with the reason why it gave none. */
export type Surveyed =
  | Reached
  | {
      readonly controller: StackController;
      readonly status?: undefined;
      readonly error: string;
      readonly kind: FailureKind;
    };

/** Asks all controllers at the same time. Never rejects. */
export function survey(controllers: readonly StackController[]): Promise<Surveyed[]> {
  return askAll(controllers, "status");
}

/** Like {@link survey}, but each controller also probes the other members. */
export function surveyWithProbes(controllers: readonly StackController[]): Promise<Surveyed[]> {
  return askAll(controllers, "status-with-probes");
}

function askAll(
  controllers: readonly StackController[],
  request: "status" | "status-with-probes",
): Promise<Surveyed[]> {
  return Promise.all(
    controllers.map(async (controller) => {
      try {
        return { controller, status: await controller.ask(request) };
      } catch (error) {
        const { message, kind } = error as ControllerError;
        return { controller, error: message, kind };
      }
    }),
  );
}

export function reached(members: readonly Surveyed[]): Reached[] {
  return members.filter((member) => member.status !== undefined);
}

/** The members that are healthy. If there is one, the cluster has a quorum. */
export function serving(members: readonly Surveyed[]): Reached[] {
  return reached(members).filter(({ status }) => status.state === "serving");
}

/**
 * Says which of these members are not serving, one line per cause. Commands use this instead of their own words, because a
 * member that could not be reached may be healthy: the cause is often on this machine, such as an expired login.
 */
export function whyNotServing(members: readonly Surveyed[]): string[] {
  const down = reached(members).filter(({ status }) => status.state !== "serving");
  const silentByError = Map.groupBy(
    members.filter((member) => !member.status),
    ({ error }) => error,
  );
  return [
    ...(down.length > 0 ? [`${namesOf(down)} ${down.length === 1 ? "is" : "are"} not healthy.`] : []),
    ...[...silentByError].map(([error, silent]) => `${namesOf(silent)} could not be reached: ${error}`),
  ];
}

export function leaderLast(members: readonly Reached[]): Reached[] {
  const leads = ({ status }: Reached) => Number(status.role === "leader");
  return members.toSorted((a, b) => leads(a) - leads(b));
}

/** `controller-0, controller-1 and controller-2`. */
export function namesOf(members: readonly Surveyed[]): string {
  return LIST.format(members.map(({ controller }) => controller.name));
}

/** @throws Error if the stack has no controllers. */
export function requireControllers(controllers: readonly StackController[]): readonly StackController[] {
  if (controllers.length === 0) throw new Error(NO_CONTROLLERS);
  return controllers;
}

/** A member whose etcd does not answer has no known revision. `restore` compares the database files themselves. */
export function newestFirst(members: readonly Reached[]): Reached[] {
  const rank = ({ status }: Reached) => (status.isRolledBack ? -1 : (status.revision ?? 0));
  return members.toSorted((a, b) => rank(b) - rank(a));
}
