import { parse, stringify } from "yaml";
import type { Repository } from "../harness/repository.ts";

const FILE = "Pulumi.prod.yaml";
const UP = "pulumi up --yes --skip-preview --stack prod";
const TOOL = "npx --no etcd-on-gce";
const SET_SECRET = "pulumi config set --stack prod --secret team:token not-to-be-shown";
const [KEPT, CLOSED] = ["10.240.0.64/29", "10.240.0.96/29"];

/** Runs the workflows' steps after someone has changed a fork's prod stack by hand. The stack must be deployed. */
export function testChangesByHand(fork: Repository): void {
  const inProd = (commands: string) => fork.type(0, `source Pulumi.prod.env\n${commands}`);
  const upWith = (setting: string, value: string) =>
    inProd(`pulumi config set --stack prod etcd-on-gce:${setting} ${value}\n${UP}`);

  test("a merge does not reopen a range that was closed by hand, and is deployed once it includes that", async () => {
    const main = parse(fork.read(FILE));
    const merge = (ranges: string[]) =>
      fork.write(
        FILE,
        stringify({ ...main, config: { ...main.config, "etcd-on-gce:apiServerSourceRanges": ranges } }),
      );
    const job = (exitCode: number) => fork.type(exitCode, fork.workflow("up-stack.yml", "prod"));
    const state = () => inProd("pulumi stack export --stack prod");
    merge([KEPT, CLOSED]);
    await inProd(`GITHUB_ACTIONS=true ${UP}`);
    await inProd(SET_SECRET);
    await upWith("apiServerSourceRanges", KEPT);
    // The program refuses to swap the CA in one step, so this run must not count as the newest deployment.
    const swap = "--config etcd-on-gce:caTrusted=2 --config etcd-on-gce:caActive=2";
    expect(await fork.type("fails", `source Pulumi.prod.env\n${UP} ${swap}`)).toContain("is refused");
    const repaired = await state();

    merge([KEPT, CLOSED]);
    const refusal = await job(1);
    expect(refusal).toMatch(
      /Safe.*^- apiServerSourceRanges\n- team:token\n::error::.*approve=prod@ours@\d+`/ms,
    );
    expect(refusal).not.toContain("not-to-be-shown");
    expect(await state()).toBe(repaired);

    merge([KEPT]);
    await inProd(SET_SECRET);
    expect(await job(0)).toContain("is as declared.");
  });

  test("a CA rotation that is rolled back gets the same reminders as on the way forward", async () => {
    const reminders = async () => [
      await inProd(`${TOOL} status --stack prod`),
      await inProd(`${TOOL} verify --stack prod`),
      await inProd("gh() { :; }; export -f gh; bash .github/scripts/renewal-issue.sh prod"),
    ];
    const flat = (texts: string[]) => texts.map((text) => text.replace(/\s+/g, " "));
    const noRemoval = expect.not.stringContaining("is removed from caTrusted");

    expect(await upWith("caTrusted", "1,2")).toEqual(noRemoval);
    expect(await upWith("caActive", "2")).toContain("before CA 1 is removed from caTrusted");
    expect(flat([await upWith("caActive", "1"), ...(await reminders())])).toEqual(
      Array(4).fill(expect.stringContaining("before CA 2 is removed from caTrusted")),
    );
    expect(flat([await upWith("caTrusted", "1"), ...(await reminders())])).toEqual(Array(4).fill(noRemoval));
  }, 900_000);
}
