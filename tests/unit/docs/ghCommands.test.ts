import { FILES, read } from "../repository.ts";

// In a fork, gh asks for a default repository. Without a terminal, it prefers the remote `upstream` to `origin`.
test("every gh command in the manual that acts on a repository names the reader's own", () => {
  const commands = FILES.filter((file) => file.endsWith(".md")).flatMap(
    (page) => read(page).match(/\bgh (workflow|run|issue|pr|variable|secret) [^`&\n]*/g) ?? [],
  );
  expect(commands).not.toEqual([]);
  expect(
    commands.filter((command) => !/--repo "\$(ORIGIN|\(git remote get-url origin\))"/.test(command)),
  ).toEqual([]);
});
