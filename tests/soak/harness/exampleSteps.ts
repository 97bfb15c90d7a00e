import { MIRROR } from "../../e2e/harness/controlPlane.ts";
import { manualBlock } from "../../manual/blocks.ts";

/** The lab cannot reach dl.k8s.io, so curl gets the same path from the lab's mirror. */
const CURL = `curl() { command curl "\${@/#https:\\/\\/dl.k8s.io/${MIRROR}}"; }`;
export const CHECK = manualBlock("check-api-server").trim();
export const KUBECTL = CHECK.replace(/ get .*/, "");

const PASSWORD = "planted-password";

/** Follows examples/control-plane/README.md for one etcd stack. */
export class ExampleSteps {
  private readonly stack: string;
  private readonly type: (commands: string) => Promise<string>;
  private readonly controller: string;

  /**
   * @param type runs commands in a new shell at the repository's root, and throws if they fail.
   * @param controller is the first one's name, which differs with a `namePrefix`.
   */
  constructor(stack: string, type: (commands: string) => Promise<string>, controller = "controller-0") {
    this.stack = stack;
    this.type = type;
    this.controller = controller;
  }

  /** Pastes a block into a terminal in which the reader has named the stack, and answers yes to Pulumi. */
  paste(block: string): Promise<string> {
    return this.type(
      `${CURL}\nexport PULUMI_SKIP_CONFIRMATIONS=true\nSTACK=${this.stack}\n{\n${block}\n} || exit`,
    );
  }

  /** Creates the example's stack, which downloads from the lab's mirror. */
  async create(): Promise<void> {
    await this.paste(`${manualBlock("create-control-plane-stack").trim()} &&
      pulumi config set --stack "$STACK" --cwd examples/control-plane downloadBaseUrl ${MIRROR}`);
  }

  start(): Promise<string> {
    return this.paste(manualBlock("start-control-plane"));
  }

  /** Runs the commands while the port forwarding runs as another job, and then presses Ctrl-C there. */
  withForwarding(commands: string): Promise<string> {
    return this.type(`STACK=${this.stack}
set -m
${manualBlock("forward-api-port").trim().replace("controller-0", this.controller)} &
set +m
trap "kill -INT -- -$!" EXIT
for _ in {1..90}; do ${CHECK} >/dev/null 2>&1 && break; sleep 1; done
${commands}`);
  }

  async createSecret(): Promise<void> {
    await this.withForwarding(`${KUBECTL} create secret generic planted --from-literal=password=${PASSWORD}`);
  }

  /** Fails unless an API server returns the Secret from {@link createSecret}. */
  async expectSecret(): Promise<void> {
    const printed = await this.withForwarding(`${KUBECTL} get secret planted --output yaml`);
    expect(printed).toContain(`password: ${btoa(PASSWORD)}`);
  }
}
