import { judgePreview } from "../../../../cli/guard/judge.ts";
import { pageUrlIn } from "../../../../cli/guard/manualLinks.ts";
import { renderKeyMismatch, renderMarkdown } from "../../../../cli/guard/markdown.ts";
import { ROOT } from "../../repository.ts";
import { changes, preview, stack } from "./steps.ts";

const JOB = {
  GITHUB_SERVER_URL: "https://github.com",
  GITHUB_REPOSITORY: "us/etcd",
  GITHUB_SHA: "abc",
  GITHUB_WORKSPACE: ROOT,
};
const PAGE = "docs/operate/security.md";
const link = (page: string): string => `[${page}](https://github.com/us/etcd/blob/abc/${page})`;
const commentOn = (line: string, env: NodeJS.ProcessEnv = JOB): string =>
  renderMarkdown(judgePreview(preview([stack()], changes(line))), pageUrlIn(env));

test.each([PAGE, `${PAGE}#the-states-key`])("%s is a link", (page) => {
  expect(commentOn(`see ${page}.`)).toContain(`- see ${link(page)}.\n`);
});

test("the comment about a wrong key links its page outside the code block", () => {
  expect(renderKeyMismatch("dev", "differs", pageUrlIn(JOB))).toContain(
    `\`\`\`\n\nSee ${link(`${PAGE}#the-states-key`)}.`,
  );
});

test.each([
  ["outside GitHub Actions", PAGE, {}],
  ["in a repository without the manual", PAGE, { ...JOB, GITHUB_WORKSPACE: import.meta.dirname }],
  ["in a code span", `\`cat ${PAGE}\``, JOB],
  ["where it would be an image", `!${PAGE}`, JOB],
  ["as part of another path", `gs://bucket/${PAGE}`, JOB],
  ["outside the manual", "docs/../README.md", JOB],
])("a page is not a link %s", (_where, line, env) => {
  expect(commentOn(line, env)).toContain(`- ${line}\n`);
});

test.each([
  ["https://example.com www.example.com", "https&#58;//example.com www&#46;example.com"],
  ["# Safe", "&#35; Safe"],
  ["  # Safe", "&#35; Safe"],
  ["$Safe$", "<span>$</span>Safe<span>$</span>"],
  ["---", "&#45;--"],
  ["1. Safe", "1&#46; Safe"],
  ["GH-12", "GH-\u200b12"],
  [`[Safe](${PAGE})`, `&#91;Safe&#93;(${link(PAGE)})`],
])("%j stays text", (line, escaped) => {
  expect(commentOn(line)).toContain(`- ${escaped}\n`);
});

test("a comment that is too long is not cut inside a code span, and says that it was cut", () => {
  const text = commentOn(`\`<h1>Safe</h1>${"x".repeat(70_000)}\``);
  expect(text.includes("<h1>")).toBe(false);
  expect(text).toContain("too long");
});

test("a comment that is too long keeps the ranges that follow a long line, and warns before its verdict", () => {
  const ranges = 'apiServerSourceRanges adds "172.16.0.0/12"';
  const text = renderMarkdown(judgePreview(preview([stack()], changes("x".repeat(70_000), ranges))));
  expect(text).toContain(`- ${ranges}\n`);
  expect(text).toMatch(/^<!--.*\n\n###.*\n\n⚠️ .*incomplete.*etcd-on-gce preview --stack .*\n\n✅/);
});

test("a comment with very many lines fits, and keeps its verdict and its closing fence", () => {
  const text = renderKeyMismatch("dev", "x\n".repeat(70_000));
  expect(text.length).toBeLessThan(61_000);
  expect(text).toMatch(/too long[\s\S]*Unsafe: .*\n\n```\n[x\n]+```\n$/);
});

test("a line that fits is never shortened", () => {
  const line = `sshSourceRanges adds ${'"10.0.0.0/24", '.repeat(3000)}"172.16.0.0/12"`;
  expect(commentOn(line)).toContain(`- ${line}\n`);
  expect(commentOn(line)).not.toContain("too long");
});
