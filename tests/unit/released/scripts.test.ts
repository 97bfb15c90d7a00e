import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { execa } from "execa";
import { ROOT } from "../repository.ts";

// The npm scripts and the policy pack, as the docs run them.

test("npm run releases -- add VERSION BASE-URL", async () => {
  const asked: (string | undefined)[] = [];
  const server = createServer(({ url }, answer) => {
    asked.push(url);
    answer.writeHead(404).end();
  }).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const baseUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/etcd`;
  await execa("npm", ["run", "releases", "--", "add", "3.6.14", baseUrl], { cwd: ROOT, reject: false });
  server.close();
  expect(asked).toEqual(["/etcd/v3.6.14/SHA256SUMS"]);
});

test.each(["generate", "bench"])("npm run %s", (script) => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  expect(existsSync(join(ROOT, scripts[script].split(" ").at(-1)))).toBe(true);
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
