import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { judgePreview } from "../../../cli/guard/judge.ts";
import { renderMarkdown } from "../../../cli/guard/markdown.ts";
import { needs } from "../../needs.ts";
import { preview, stack } from "../cli/guard/steps.ts";

const { test } = needs("Linux", "jq");

const SCRIPT = join(import.meta.dirname, "../../../.github/scripts/comment.sh");
const DEV = renderMarkdown(judgePreview(preview([stack()])));
const PROD = DEV.replace(/`dev`/, "`prod`");

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "comment-"));
  // The fake gh answers a GET from comments.json, and records every other call.
  const gh = `#!/bin/sh\ncase "$*" in *--method*) echo "$@" >>"${directory}/calls"; case "$*" in *comments/404*) exit 1 ;; esac ;; *) cat "${directory}/comments.json" ;; esac\n`;
  writeFileSync(join(directory, "gh"), gh);
  chmodSync(join(directory, "gh"), 0o755);
});
afterEach(() => rmSync(directory, { recursive: true }));

function comment(text: string, comments: readonly object[]) {
  writeFileSync(join(directory, "report.md"), text);
  writeFileSync(join(directory, "comments.json"), JSON.stringify(comments));
  const { status, stderr } = spawnSync("bash", [SCRIPT, "7", join(directory, "report.md")], {
    encoding: "utf8",
    env: {
      PATH: `${directory}:${process.env.PATH}`,
      GITHUB_REPOSITORY: "us/etcd",
      GITHUB_SERVER_URL: "https://github.com",
      GITHUB_RUN_ID: "100",
      GITHUB_SHA: "merge",
    },
  });
  const calls = join(directory, "calls");
  return { status, stderr, calls: existsSync(calls) ? readFileSync(calls, "utf8").trim() : "" };
}

const by = (login: string, id: number, body: string) => ({ id, body, user: { login } });

test("the fixtures belong to two different stacks", () => {
  expect(DEV.split("\n")[2]).toContain("`dev`");
  expect(PROD).not.toBe(DEV);
});

test("the first report is a new comment", () => {
  const { calls, status } = comment(DEV, [by("github-actions[bot]", 1, "nice")]);
  expect(status).toBe(0);
  expect(calls).toBe(
    `api --silent --method POST repos/us/etcd/issues/7/comments -F body=@${directory}/report.md.posted`,
  );
});

test("a later report replaces only the same stack's comment", () => {
  const comments = [
    by("github-actions[bot]", 1, `> ${DEV}`),
    by("github-actions[bot]", 2, PROD),
    by("mallory", 3, DEV),
    by("github-actions[bot]", 4, DEV),
    by("github-actions[bot]", 5, DEV),
  ];
  const { calls } = comment(DEV, comments);
  expect(calls).toBe(
    `api --silent --method PATCH repos/us/etcd/issues/comments/4 -F body=@${directory}/report.md.posted`,
  );
});

test("a posted comment keeps the report's text, and the next report finds it", () => {
  const text = "`echo a` $(echo b) $PATH \\n\n";
  comment(DEV + text, []);
  const posted = readFileSync(join(directory, "report.md.posted"), "utf8");
  expect(posted).toContain(text);
  expect(comment(DEV, [by("github-actions[bot]", 4, posted)]).calls).toContain("PATCH");
});

test("a comment that was deleted in the meantime is posted again", () => {
  const { calls, status } = comment(DEV, [by("github-actions[bot]", 404, DEV)]);
  expect([status, calls.split("\n").map((call) => call.split(" ")[3])]).toEqual([0, ["PATCH", "POST"]]);
});

test("an empty report is an error, and no comment is posted", () => {
  expect(comment("", [])).toMatchObject({
    status: 1,
    calls: "",
    stderr: expect.stringContaining("is empty"),
  });
});
