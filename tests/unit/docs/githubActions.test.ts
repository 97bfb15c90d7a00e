import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SHIPPED_STACKS } from "../../stacks";

const read = (file: string) => readFileSync(join(__dirname, "../../..", file), "utf8");
const page = read("docs/operate/github-actions.md");
/** The page's commands, each on one line. */
const commands = [...page.matchAll(/^ *```sh\n(.*?)^ *```/gms)].map(([, text = ""]) =>
  text.replace(/\\\n\s*/g, ""),
);
const lines = commands.flatMap((text) => text.split("\n"));

/** Read-only roles: see https://cloud.google.com/iam/docs/roles-permissions. */
const READING = [
  "roles/compute.viewer",
  "roles/iam.serviceAccountViewer",
  "roles/storage.objectViewer",
  "roles/cloudkms.cryptoKeyDecrypter",
];

describe("the accounts of previews and of verify", () => {
  const grantedTo = (account: string) =>
    lines
      .filter((line) => line.includes(`--member="serviceAccount:${account}"`))
      .map((line) => /--role=(\S+)/.exec(line)?.[1]?.replaceAll('"', ""));

  test("get only read-only roles, because anyone who writes the state can run code in the next up", () => {
    const loop = /for role in (.*); do/.exec(commands.join("\n"))?.[1]?.split(" ") ?? [];
    const roles = grantedTo("$reader").flatMap((role) => (role === "$role" ? loop : [role]));
    expect(roles.sort()).toEqual([...READING].sort());
  });

  test("only verify's account can reach the controllers, because a preview runs unreviewed code", () => {
    expect(grantedTo("$VERIFY")).toEqual(["roles/iap.tunnelResourceAccessor"]);
    expect(grantedTo("$PREVIEW")).toEqual([]);
  });
});

test("each stack has a bucket, a key and accounts of its own", () => {
  const granting = lines.filter((line) => / add-iam-policy-binding /.test(line));
  expect(granting.length).toBeGreaterThan(5);
  expect(granting.filter((line) => !line.includes('"$PROJECT"'))).toEqual([]);
  expect(lines).toContain('may_be "$UP" "attribute.environment/$STACK"');
});

describe("the set-up for prod, typed as the page says", () => {
  // Steps 3 and 4 are repeated for prod. A page that repeats only the accounts' block leaves the pool in dev.
  const [pool = "", accounts = ""] = commands;
  const forProd = (block: string) =>
    block.replace("Pulumi.dev.env", "Pulumi.prod.env").replace("=dev", "=prod");
  const repeated = (accounts.startsWith("source ") ? [accounts] : [pool, accounts]).map(forProd);
  const fakes = `gh() { echo 1; }; sleep() { echo "sleep $1"; }
    gcloud() { if [[ $2 == describe ]]; then echo "number-of-$3"; else echo "$*"; fi; }`;
  const script = [fakes, `{ ${pool}${accounts} } >/dev/null`, ...repeated].join("\n");
  const { stdout } = spawnSync("bash", ["-ec", script], {
    cwd: SHIPPED_STACKS,
    encoding: "utf8",
  });
  const calls = stdout.split("\n");

  test("trusts only a pool in prod's own project, which no owner of dev can edit", () => {
    const trusted = [...stdout.matchAll(/principalSet:\/\/[^/]+\/projects\/([^/]+)/g)].map(
      ([, number]) => number,
    );
    expect(trusted).toEqual(Array(3).fill("number-of-my-prod-project"));
    expect(stdout).toContain("workload-identity-pools create github --project=my-prod-project");
  });

  test("without required reviewers, loses every grant that a workflow gets by naming an environment", () => {
    const removal = commands.find((block) => block.includes("remove-iam-policy-binding")) ?? "";
    const removed = spawnSync("bash", ["-ec", `${fakes}\n${removal}`], {
      cwd: SHIPPED_STACKS,
      encoding: "utf8",
    });
    const granted = calls.filter((call) => call.includes("/attribute.environment/"));
    expect(removed.stdout.trim().split("\n")).toEqual(
      granted.map((call) => call.replace(" add-", " remove-")),
    );
  });

  test("waits for the new service accounts before it grants them roles", () => {
    const lastCreated = calls.findLastIndex((call) => call.includes("service-accounts create"));
    expect(calls[lastCreated + 1]).toBe("sleep 60");
  });
});

/** Maps a token as Google would, with the page's expression, which is valid JavaScript except for `has`. */
function environmentOf(assertion: Record<string, string>): string {
  const mapping = /attribute\.environment=([^"]*)"/.exec(page)?.[1] ?? "";
  const has = (value: unknown) => value !== undefined;
  return new Function("assertion", "has", `return ${mapping}`)(assertion, has) as string;
}

describe("a token stands for", () => {
  const MAIN = "refs/heads/main";
  test.each([
    ["up on main", { ref: MAIN, environment: "prod" }, "prod"],
    ["a branch whose workflow names prod", { ref: "refs/heads/evil", environment: "prod" }, ""],
    ["a pull request whose workflow names prod", { ref: "refs/pull/7/merge", environment: "prod" }, ""],
    ["a tag called main", { ref: "refs/tags/main", environment: "prod" }, ""],
    ["a preview", { ref: "refs/pull/7/merge", environment: "preview-prod" }, "preview-prod"],
    ["nightly on main", { ref: MAIN }, ""],
  ])("%s", (_what, assertion, expected) => {
    expect(environmentOf(assertion as unknown as Record<string, string>)).toBe(expected);
  });

  test("this repository only, by its ID, because someone else could take over its name", () => {
    const condition = /--attribute-condition="([^"]*)"/.exec(page)?.[1];
    expect(condition).toBe(
      "assertion.repository_id == '$REPOSITORY_ID' && assertion.repository == '$REPOSITORY'",
    );
  });

  test("no one by the repository's name: each binding is to an environment, or to main", () => {
    const bindings = lines.flatMap((line) => /^may_be "\$\w+" "?([^"]*)"?$/.exec(line)?.[1] ?? []);
    expect(bindings).toEqual([
      "attribute.environment/preview-$STACK",
      "attribute.ref/refs/heads/main",
      "attribute.environment/$STACK",
    ]);
  });
});
