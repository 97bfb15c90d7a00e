import type { Request } from "../../../client/requests.ts";
import { build, cloudOf } from "./build.ts";
import type { Cloud, Graph, Registered, Scenario } from "./mocks.ts";

type Raw = Record<string, string>;

/** How Pulumi takes a VM down although the settings have not changed it, as under `--replace` or with an older state. */
type Surprise = "restarted" | "replaced";

/**
 * A running cluster for Pulumi's mocks, in which a VM restarts when it gets another machine type or when a test says
 * so. Its member is then down until the program has waited for it, and the other controllers refuse to stop meanwhile.
 */
export class MockCluster {
  private readonly last: Raw;
  /** What happened, in order: `apply NAME`, `stop NAME`, `serving NAME`, `may-stop NAME: ANSWER` and `unlock NAME`. */
  readonly events: string[] = [];
  readonly surprises = new Map<string, Surprise>();
  /** The controllers whose member is down. */
  readonly down = new Set<string>();
  /** The controllers whose member does not come back after its VM has restarted. */
  readonly losesItsData = new Set<string>();
  /** Whether the program's own calls to the Compute API get through. */
  reachesComputeApi = true;
  private readonly restarted = new Map<string, { machineType: unknown; isReplaced: boolean }>();
  private readonly booting = new Set<string>();

  /** @param last the settings of the last successful run. */
  constructor(last: Raw = {}) {
    this.last = last;
  }

  /** Runs an `up`, which may fail. Where `scenario` gives a step or an answer, it takes the place of the cluster's. */
  async up(raw: Raw = this.last, scenario: Scenario = {}): Promise<Graph> {
    const api = jest
      .spyOn(globalThis, "fetch")
      .mockImplementation(async (url) => this.getInstance(String(url)));
    try {
      return await build(raw, this.last, this.cloud, {
        ...scenario,
        mayFail: true,
        step: (resource) => scenario.step?.(resource) ?? this.apply(resource),
        answer: (...question) =>
          this.record(question, scenario.answer?.(...question) ?? this.answer(...question)),
      });
    } finally {
      api.mockRestore();
    }
  }

  private readonly cloud: Cloud = (token, asked) => {
    if (token.endsWith(":getClientConfig")) return { accessToken: "token" };
    const found = cloudOf(this.last)(token, asked);
    if (!token.endsWith(":getInstance")) return found;
    const { name = "" } = asked;
    const machineType = this.restarted.get(name)?.machineType ?? found.machineType;
    return { ...found, machineType, instanceId: this.instanceId(name) };
  };

  private instanceId(name: string): string {
    return `${this.restarted.get(name)?.isReplaced ? "new-" : ""}id-of-${name}`;
  }

  private getInstance(url: string): Response {
    if (!this.reachesComputeApi) throw new TypeError("fetch failed");
    const day = this.restarted.has(url.split("/").at(-1) ?? "") ? 2 : 1;
    return Response.json({ lastStartTimestamp: `2020-01-0${day}T00:00:00.000-08:00` });
  }

  private apply({ type, name, inputs }: Registered): Record<string, unknown> | undefined {
    if (!type.endsWith(":Instance")) return undefined;
    this.events.push(`apply ${name}`);
    const { machineType } = this.cloud(":getInstance", { name });
    if (inputs.machineType !== machineType || this.surprises.has(name)) {
      this.events.push(`stop ${name}`);
      this.restarted.set(name, {
        machineType: inputs.machineType,
        isReplaced: this.surprises.get(name) === "replaced",
      });
      this.down.add(name);
      if (!this.losesItsData.has(name)) this.booting.add(name);
    }
    return { instanceId: this.instanceId(name) };
  }

  private answer(
    controller: string,
    request: Request,
    { target }: Record<string, unknown>,
  ): object | undefined {
    if (request === "member-state") return this.memberState(controller);
    if (request !== "may-stop" || this.down.has(String(target))) return undefined;
    const reasons = [...this.down].map((other) => ({
      code: "MEMBER_UNHEALTHY",
      message: `${other} is not healthy`,
    }));
    return { answer: reasons.length > 0 ? "no" : "yes", reasons, warning: "", hasLock: reasons.length === 0 };
  }

  private memberState(name: string): object {
    if (this.booting.delete(name)) {
      this.down.delete(name);
      this.events.push(`serving ${name}`);
    }
    const hasData = !(this.restarted.has(name) && this.losesItsData.has(name));
    return { state: this.down.has(name) ? "stopped" : "serving", hasData, hasServed: true };
  }

  private record(
    [controller, request, input]: [string, Request, Record<string, unknown>],
    answer: object | undefined,
  ) {
    if (request === "unlock") this.events.push(`unlock ${controller}`);
    if (request === "may-stop")
      this.events.push(`may-stop ${input.target}: ${(answer as { answer?: string })?.answer ?? "yes"}`);
    return answer;
  }
}
