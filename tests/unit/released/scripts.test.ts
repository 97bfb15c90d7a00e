import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { RULES } from "../../../cli/guard/violation.ts";
import { ROOT } from "../repository.ts";

// The npm scripts, as the manual and the workflows run them.

const dir = mkdtempSync(join(tmpdir(), "etcd-scripts-"));
const file = (name: string, text: string) => {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
};
afterAll(() => rmSync(dir, { recursive: true }));

/** Runs a script from package.json, with a fake `pulumi` that records its arguments and prints nothing. */
async function run(
  script: string,
  ...args: string[]
): Promise<{ status: number | undefined; asked: string }> {
  const bin = mkdtempSync(join(dir, "bin-"));
  writeFileSync(join(bin, "pulumi"), `#!/bin/sh\necho "$*" >>'${bin}/asked'\n`);
  chmodSync(join(bin, "pulumi"), 0o755);
  const { exitCode } = await execa("npm", ["run", "--silent", script, "--", ...args], {
    cwd: ROOT,
    env: { PATH: `${bin}:${process.env.PATH ?? ""}` },
    reject: false,
    stdin: "ignore",
  });
  const asked = join(bin, "asked");
  return { status: exitCode, asked: existsSync(asked) ? readFileSync(asked, "utf8") : "" };
}

test.each([
  ["preview", "--stack dev --allow data-disk-replaced:controller-1 --refresh"],
  ["verify", "--stack dev --format json --expiry-days 21"],
  ["verify", "-s dev --format text"],
  ["recover", "--stack dev"],
  ["ssh", "--stack dev --inside controller-1 uptime"],
  ["etcdctl", "--stack dev --inside --on controller-1 member list"],
])("npm run %s -- %s", async (script, args) => {
  expect((await run(script, ...args.split(" "))).asked).toContain("--stack dev");
});

test("npm run releases -- add VERSION BASE-URL", async () => {
  const asked: (string | undefined)[] = [];
  const server = createServer(({ url }, answer) => {
    asked.push(url);
    answer.writeHead(404).end();
  }).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  await run("releases", "add", "3.6.14", `http://127.0.0.1:${(server.address() as AddressInfo).port}/etcd`);
  server.close();
  expect(asked).toEqual(["/etcd/v3.6.14/SHA256SUMS"]);
});

test.each(["generate", "bench"])("npm run %s", (script) => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  expect(existsSync(join(ROOT, scripts[script].split(" ").at(-1)))).toBe(true);
});

describe("npm run guard", () => {
  const PREVIEW = join(ROOT, "tests/previews/nothing.json");
  const body = (rules: readonly string[]) =>
    rules.flatMap((rule) => [`etcd-guard-allow: ${rule}:x`, `etcd-guard-allow: dev ${rule}:x`]).join("\n");

  test("takes each override line", async () => {
    const judge = (rules: readonly string[]) =>
      run("guard", "--format", "json", "--pr-body-file", file("body.md", body(rules)), PREVIEW);
    expect((await judge(RULES)).status).toBe(0);
    expect((await judge(["no-such-rule"])).status).toBe(1);
  });

  test("takes a pull request, and an override as a flag", async () => {
    const description = { author: "ann", body: body(["ca-swapped"]), edits: [], asked: [], approved: [] };
    const pullRequest = file("pull-request.json", JSON.stringify(description));
    const common = ["--stack", "dev", "--format", "markdown", "--pull-request", pullRequest];
    expect((await run("guard", ...common, PREVIEW)).status).toBe(0);
    const replaced = join(ROOT, "tests/previews/data-disk-replaced.json");
    expect((await run("guard", ...common, replaced)).status).toBe(1);
  });
});

test("pulumi up --policy-pack policy", async () => {
  // Start the pack as Pulumi does. It prints the port that it listens on.
  const host = join(ROOT, "node_modules/@pulumi/pulumi/cmd/run-policy-pack");
  const pack = execa("node", [host, "127.0.0.1:0", "."], { cwd: join(ROOT, "policy"), reject: false });
  const port = new Promise((resolve) => pack.stdout?.once("data", (text) => resolve(String(text))));
  const said = await Promise.race([port, pack.then(({ stderr }) => stderr)]);
  pack.kill();
  await pack;
  expect(said).toMatch(/^\d+\n$/);
});
