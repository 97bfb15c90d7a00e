import { readEvents } from "../../../lab/watch/record.ts";
import { type Outage, type Stop, stopsOf } from "../../../lab/watch/stops.ts";

/** A test's command on a host only accounts for a stop if it could cause one: tests also poll hosts during an `up`. */
const STOPS_SOMETHING = /\b(stop|restart|p?kill|reboot|poweroff|halt|shutdown|disable|mask)\b/;
/** `systemctl --no-block` and `kill` return before the host reports the stop. */
const REPORT_DELAY_MS = 1_500;
/** The longest time between the product's health check and the stop that it permits, on a busy machine. */
const CHECK_TO_STOP_MS = 15_000;

/** A command that the test ran, and when. */
interface Activity {
  readonly kind: "run" | "destroy" | "stop by hand";
  readonly host?: string;
  readonly from: number;
  until: number;
}

/** Checks the promise that the product never takes a member down while another is down. */
export class StopWatcher {
  private readonly labDir: string;
  private readonly activities: Activity[] = [];
  private allowed: ((stop: Stop) => boolean)[] = [];
  private testBeganAt = 0;

  constructor(labDir: string) {
    this.labDir = labDir;
  }

  /** Records the start of a lab command. Call the returned function when the command ends. */
  labCommand([command, ...args]: readonly string[]): () => void {
    if (command === "ssh") return this.hostCommand(args[0] ?? "", args.slice(1));
    if (command === "pulumi" && args.includes("destroy")) return this.begin({ kind: "destroy" });
    const isRun = command === "reboot" || (command === "pulumi" && args.includes("up"));
    return isRun ? this.begin({ kind: "run" }) : () => {};
  }

  /** Records the start of a test's command on a host. Call the returned function when the command ends. */
  hostCommand(host: string, argv: readonly string[]): () => void {
    return STOPS_SOMETHING.test(argv.join(" ")) ? this.begin({ kind: "stop by hand", host }) : () => {};
  }

  /** Returns the stops since the current test began. */
  stops(): Stop[] {
    const isByTest = (host: string, at: number): boolean =>
      this.during("stop by hand", at, REPORT_DELAY_MS).some((activity) => activity.host === host);
    return stopsOf(readEvents(this.labDir), isByTest).filter(({ at }) => at >= this.testBeganAt);
  }

  /** Allows some overlapping stops until the current test ends. */
  allow(which: (stop: Stop) => boolean): void {
    this.allowed.push(which);
  }

  /** Returns the current test's stops that break the promise and that it has not declared. */
  violations(): Stop[] {
    return this.stops().filter(
      (stop) =>
        stop.by === "product" &&
        stop.wasRunning &&
        stop.down.some((outage) => !this.cameTooLate(outage, stop)) &&
        this.during("destroy", stop.at).length === 0 &&
        !this.allowed.some((isAllowed) => isAllowed(stop)),
    );
  }

  /** Ends the current test's record and its declarations. @returns an error if the test had violations. */
  endTest(): Error | undefined {
    const violations = this.violations();
    const lines = this.stops().map((stop) => {
      const isViolation = violations.some(({ at, host }) => at === stop.at && host === stop.host);
      return `${isViolation ? "!" : " "} ${describeStop(stop)}`;
    });
    this.testBeganAt = Date.now();
    this.allowed = [];
    if (violations.length === 0) return undefined;
    return new Error(
      [
        "The product took a member down while another was down (marked with !):",
        ...lines,
        'If the test means to cause this, declare it with lab.allowsOverlappingStops("the reason").',
      ].join("\n"),
    );
  }

  /** No health check can see a fault that the test injects into a running `up` just before the stop. */
  private cameTooLate({ cause }: Outage, stop: Stop): boolean {
    if (cause?.by !== "test" || stop.at - cause.at > CHECK_TO_STOP_MS) return false;
    return this.during("run", stop.at).some(({ from }) => from < cause.at);
  }

  private during(kind: Activity["kind"], at: number, slackMs = 0): Activity[] {
    return this.activities.filter((one) => one.kind === kind && one.from <= at && at <= one.until + slackMs);
  }

  private begin(what: Pick<Activity, "kind" | "host">): () => void {
    const activity: Activity = { ...what, from: Date.now(), until: Number.POSITIVE_INFINITY };
    this.activities.push(activity);
    return () => {
      activity.until = Date.now();
    };
  }
}

/** One line for a failure message. */
export function describeStop({ at, host, what, by, wasRunning, running, down }: Stop): string {
  const time = new Date(at).toISOString().slice(11, 23);
  const who = by === "etcd" ? "by itself" : `by the ${by}`;
  const names = (hosts: readonly string[]): string => hosts.join(", ") || "none";
  const others = `running: ${names(running)}; down: ${names(down.map((outage) => outage.host))}`;
  return `${time} ${host}: ${what} ${who}${wasRunning ? "" : " (it was not running)"}; ${others}`;
}

const watchers: StopWatcher[] = [];

/** Returns a watcher for a lab, which fails any Jest test in which that lab has a violation. */
export function watchStops(labDir: string): StopWatcher {
  const watcher = new StopWatcher(labDir);
  watchers.push(watcher);
  return watcher;
}

function failOnViolations(): void {
  const error = watchers.map((watcher) => watcher.endTest()).find(Boolean);
  if (error) throw error;
}

// Importing the harness registers the hooks, so no test file can forget them. The benchmarks import it without Jest.
if (typeof afterEach === "function") {
  // A violation in `beforeAll` must not be covered by the first test's declaration.
  beforeEach(failOnViolations);
  afterEach(failOnViolations);
}
