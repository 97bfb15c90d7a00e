import { randomInt } from "node:crypto";
import { Lab } from "../e2e/harness/lab.ts";
import { expectNothingLost, RATE_OF_A_MATRIX, startClients } from "../e2e/harness/watched.ts";
import { Transcript } from "./harness/transcript.ts";
import { Walker } from "./harness/walker.ts";
import { stepsOf } from "./harness/walkSteps.ts";

// Random changes, failures and kills while clients write. WALK_SEED repeats a walk, and WALK_STEPS sets its length.

const SEED = integerFrom("WALK_SEED") ?? randomInt(1_000_000);
const STEPS = integerFrom("WALK_STEPS") ?? 8;
const LIMIT_SECONDS = (STEPS + 1) * 600;

const lab = new Lab();
afterAll(() => lab.down());

test(
  `${STEPS} steps from seed ${SEED} never take two members down, and lose no acknowledged write`,
  async () => {
    const transcript = new Transcript(lab);
    const walker = new Walker(lab, transcript);
    transcript.comment(
      `WALK_SEED=${SEED} WALK_STEPS=${STEPS} npx jest --selectProjects soak -- tests/soak/walk`,
    );
    try {
      await walker.begin();
      const clients = await startClients(lab, { rate: RATE_OF_A_MATRIX, seconds: LIMIT_SECONDS });
      for (const [index, step] of (await stepsOf(SEED, STEPS)).entries()) {
        transcript.comment(`step ${index + 1}: ${step.change.kind}`);
        await walker.take(step);
      }
      await walker.repair();
      await expectNothingLost(clients, `walk ${SEED}`, { longestGapMs: "unlimited" });
    } catch (error) {
      const parts = [
        String(error),
        "The last up printed:",
        transcript.lastUp,
        "The walk so far:",
        transcript.script,
      ];
      throw new Error(parts.join("\n\n"));
    }
  },
  LIMIT_SECONDS * 1000,
);

function integerFrom(variable: string): number | undefined {
  const text = process.env[variable];
  if (!text) return undefined;
  if (!/^\d+$/.test(text)) throw new Error(`${variable}: got "${text}"; use a whole number`);
  return Number(text);
}
