import type { StackController } from "../members/stackController.ts";
import { reached, type Surveyed } from "../members/survey.ts";
import { withProgress } from "../terminal.ts";
import type { RestoreContext, RestoreIo } from "./context.ts";

/** Names a step that can take long. An interrupt ends the wait, but not the work that a controller has begun. */
export async function longStep<T>(name: string, work: () => Promise<T>, io: RestoreIo): Promise<T> {
  return withProgress(name, untilInterrupted(work, io));
}

/** Waits for `work`, but rejects as soon as the command is interrupted. */
export function untilInterrupted<T>(work: () => Promise<T>, { signal }: RestoreIo): Promise<T> {
  signal.throwIfAborted();
  return new Promise<T>((resolve, reject) => {
    const interrupt = () => reject(signal.reason);
    signal.addEventListener("abort", interrupt);
    work()
      .then(resolve, reject)
      .finally(() => signal.removeEventListener("abort", interrupt));
  });
}

/**
 * Asks these controllers at the same time, and waits for all of them, so that no request is still running when the caller
 * undoes the step.
 *
 * @throws Error with a line for each controller that failed.
 */
export async function onEach<T>(
  members: readonly Surveyed[],
  ask: (controller: StackController) => Promise<T>,
): Promise<T[]> {
  const failures: string[] = [];
  const answers = await Promise.all(
    members.map(({ controller }) =>
      ask(controller).catch((error: Error) => void failures.push(`${controller.name}: ${error.message}`)),
    ),
  );
  if (failures.length > 0) throw new Error(failures.sort().join("\n"));
  return answers as T[];
}

/** Another `pulumi up` may be changing the members. If no controller answered, there is nothing to interfere with. */
export async function requireUnlocked({ members, stack }: RestoreContext): Promise<void> {
  if (reached(members).length > 0)
    await withProgress("Checking that no other run has locked the stack", stack.requireUnlocked());
}
