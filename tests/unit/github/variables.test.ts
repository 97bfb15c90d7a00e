import { parse } from "yaml";
import { needs } from "../../needs.ts";
import { read } from "../repository.ts";
import { LOGIN, type Outcome, runSteps, type Step, stepsOf } from "./fakeGitHub.ts";

const { test } = needs("Linux");

const [FIRST]: [Step] = parse(read(".github/actions/pulumi/action.yml")).runs.steps;

describe.each([
  ["preview.yml", "preview", "GCP_PREVIEW_SERVICE_ACCOUNT_PROD"],
  ["nightly.yml", "verify", "GCP_VERIFY_SERVICE_ACCOUNT_PROD"],
  ["up-stack.yml", "up", "GCP_UP_SERVICE_ACCOUNT_PROD"],
])("the login of %s", (workflow, job, accountVariable) => {
  const inputs = stepsOf(workflow, job).find(({ uses }) => uses === LOGIN)?.with;
  const logIn = (provider: string, account: string): Outcome => {
    const values = {
      "inputs.account_kind": inputs?.account_kind ?? "",
      "inputs.workload_identity_provider": provider,
      "inputs.service_account": account,
    };
    return runSteps([FIRST], {}, values);
  };

  test.each([
    ["", "", ["GCP_WORKLOAD_IDENTITY_PROVIDER_PROD", accountVariable]],
    ["pool", "", [accountVariable]],
  ])("names what is missing from %j and %j, and the page", (provider, account, missing) => {
    const { status, output } = logIn(provider, account);
    expect([status, output.match(/\w+_PROD/g)]).toEqual([1, missing]);
    expect(output).toContain("docs/operate/github-actions.md");
  });

  test("goes on if every variable is set", () => {
    expect(logIn("pool", "account")).toMatchObject({ status: 0, output: "" });
  });
});
