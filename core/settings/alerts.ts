import { flag } from "./kinds.ts";
import { whenTurnedOff } from "./losses.ts";

/** The setting that makes the controllers report their health. */
export const MONITORING = {
  alerts: flag({
    default: false,
    description:
      "Have the controllers report their health to Cloud Monitoring every minute, for the alert policies that `init` creates.",
    effect: "reports",
    takesAway: whenTurnedOff({
      summary: "turns off the alerts",
      detail:
        "nobody is told when the cluster breaks, and any alert policy that is left reports it as down: docs/operate/monitoring.md#turn-alerts-off",
    }),
  }),
};
