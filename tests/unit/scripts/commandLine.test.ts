import execa from "execa";
import { ROOT } from "../repository";

/** Runs a tool where no `pulumi` is to be found. */
const run = (words: string) =>
  execa(process.execPath, ["--import", "tsx", ...words.split(" ")], {
    cwd: ROOT,
    env: { PATH: "/nowhere" },
    reject: false,
    stdin: "ignore",
  });

test.each([
  ["guard/main.ts --format xml", 2, /--format.*'xml'.*markdown, json/],
  ["guard/main.ts a b", 2, /too many arguments/],
  ["verify/main.ts --format xml", 2, /--format.*'xml'.*text, json/],
  ["verify/main.ts", 2, /^etcd verify: pulumi stack export: pulumi is not on the PATH$/],
  ["ssh/main.ts ssh", 2, /missing .*'controller'/],
  ["ssh/main.ts ssh --stakc dev controller-0", 2, /Did you mean --stack/],
  ["ssh/main.ts etcdctl --on controller-1", 2, /missing .*'command'/],
  ["ssh/main.ts etcdctl --user=root:pass'word get a", 2, /^error: unknown option '--user'\n/],
  ["ssh/logs.ts --since", 2, /--since.* missing/],
  ["scripts/reboot.ts controller-1", 1, /too many arguments/],
  ["scripts/recover.ts --nonsense", 1, /unknown option '--nonsense'/],
])("%s ends with %i, and says why", async (words, exitCode, why) => {
  expect(await run(words)).toMatchObject({ exitCode, stdout: "", stderr: expect.stringMatching(why) });
});

test("--help is no error", async () => {
  const stdout = expect.stringContaining("--inside");
  expect(await run("ssh/main.ts etcdctl --help")).toMatchObject({ exitCode: 0, stdout, stderr: "" });
});
