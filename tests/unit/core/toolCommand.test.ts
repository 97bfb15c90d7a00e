import { pulumiCommand, toolCommand } from "../../../core/toolCommand.ts";

test("the target's flags come before the command's own arguments, quoted for the shell", () => {
  expect(toolCommand("verify")).toBe("npx --no etcd-on-gce verify");
  expect(toolCommand("ssh controller-0 ls -l", { stack: "dev", cwd: "my infra", cluster: "blue" })).toBe(
    "npx --no etcd-on-gce ssh --cwd 'my infra' --stack dev --cluster blue controller-0 ls -l",
  );
});

test("a suggested command takes the route that the user has chosen", () => {
  expect(toolCommand("defrag --compact", { stack: "dev", outside: true })).toBe(
    "npx --no etcd-on-gce defrag --stack dev --outside --compact",
  );
  expect(toolCommand("ssh controller-0", { inside: true })).toBe(
    "npx --no etcd-on-gce ssh --inside controller-0",
  );
});

test("--config-file is passed on to the commands that accept it", () => {
  const target = { configFile: "my prod.yaml" };
  for (const words of ["up --refresh", "preview", "refresh --yes"])
    expect(pulumiCommand(words, target)).toBe(`pulumi ${words} --config-file 'my prod.yaml'`);
  expect(pulumiCommand("stack export", target)).toBe("pulumi stack export");
  for (const name of ["status", "verify", "preview"])
    expect(toolCommand(name, target)).toBe(`npx --no etcd-on-gce ${name} --config-file 'my prod.yaml'`);
  expect(toolCommand("restore --abort", target)).toBe("npx --no etcd-on-gce restore --abort");
});
