import { needs } from "../../needs.ts";
import { FILES, read } from "../repository.ts";
import { Runner } from "./runner.ts";

// Anyone with write access can set a repository variable, so none may choose a job's state or its machine.

const { test } = needs("Linux", "jq");
const runner = new Runner(["dev", "prod"]);

const VARIABLES = {
  GCP_WORKLOAD_IDENTITY_PROVIDER_prod: "pool",
  GCP_PREVIEW_SERVICE_ACCOUNT_prod: "etcd-preview",
  GCP_VERIFY_SERVICE_ACCOUNT_prod: "etcd-verify",
  GCP_UP_SERVICE_ACCOUNT_prod: "etcd-up",
  PULUMI_BACKEND_URL_prod: "gs://theirs",
  RUNNER_prod: "theirs",
};
const PROJECT = "export PROJECT=prod-project\n";

/** Runs a workflow for prod, and stops it after the login. */
const start = (workflow: string) =>
  runner.run(workflow, { stack: "prod", vars: VARIABLES, failsAt: "--stack", startsNode: true }).jobs;

test.each([
  ["preview.yml", "preview", "preview-prod", "ubuntu-24.04"],
  ["nightly.yml", "verify", "verify-prod", "etcd-prod"],
  ["up-stack.yml", "up", "prod", "etcd-prod"],
])("%s takes the backend and the runner from the stack's env file", (workflow, job, environment, runsOn) => {
  runner.commit("Pulumi.dev.env", "export RUNNER_LABEL=etcd-dev\n");
  runner.commit(
    "Pulumi.prod.env",
    `\uFEFF${PROJECT}# export RUNNER_LABEL=old\r\nexport RUNNER_LABEL="etcd-prod"\r\nexport PULUMI_BACKEND_URL="gs://\${PROJECT}-state"\r\n`,
  );
  expect(start(workflow)[job]).toMatchObject({
    environment,
    runsOn,
    login: { account: `etcd-${job}`, backend: "gs://prod-project-state" },
  });
});

test("a stack without a label runs on GitHub's runners", () => {
  runner.commit("Pulumi.dev.env", "export RUNNER_LABEL=etcd-dev\n");
  expect([start("up-stack.yml").up?.runsOn, start("nightly.yml").verify?.runsOn]).toEqual([
    "ubuntu-24.04",
    "ubuntu-24.04",
  ]);
});

test.each([
  [
    "Pulumi.prod.env",
    "export PROJECT=dev-project\nexport PULUMI_BACKEND_URL=gs://dev\n",
    "PROJECT=prod-project as in gcp:project",
  ],
  ["Pulumi.prod.env", PROJECT, "must export PULUMI_BACKEND_URL"],
  ["Pulumi.prod.env", `${PROJECT}export PULUMI_BACKEND_URL=''\n`, "must be a gs:// URL"],
  ["Pulumi.prod.env", `${PROJECT}export PULUMI_BACKEND_URL=postgres://u:hunter2@db\n`, "must be a gs:// URL"],
  ["Pulumi.prod.env", `${PROJECT}export PULUMI_BACKEND_URL=gs://$BUCKET\n`, "on plain lines"],
  ["Pulumi.prod.env", undefined, "Pulumi.prod.env is missing"],
  ["Pulumi.prod.yaml", "config: {}\n", "has no gcp:project"],
])("a job does not log in with a faulty %s (case %#)", (file, text, reason) => {
  runner.commit(file, text);
  const { up } = start("up-stack.yml");
  expect(up).toMatchObject({ result: "failure", login: undefined, log: expect.stringContaining(reason) });
  expect(up?.log).not.toContain("hunter2");
});

test("the workflows read no variables except those that name an account or a pool", () => {
  const names = FILES.filter((file) => /^\.github\/.*\.yml$/.test(file)).flatMap((file) =>
    [...read(file).matchAll(/\bvars[.[](?:format\()?'?(\w*)/g)].map(([, name]) => name),
  );
  expect(names).not.toEqual([]);
  expect(
    names.filter((name) => !/^GCP_(\w+_SERVICE_ACCOUNT|WORKLOAD_IDENTITY_PROVIDER)_$/.test(name ?? "")),
  ).toEqual([]);
});
