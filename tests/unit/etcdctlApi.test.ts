import { FILES, read } from "./repository.ts";

// Version 3 of the API has been etcdctl's default since 3.4. From 3.6 on, etcdctl warns about the variable on every call.
test("neither the tool, the controllers' program nor the manual sets ETCDCTL_API", () => {
  const shipped = FILES.filter((file) => !file.startsWith("tests/"));
  expect(shipped.filter((file) => read(file).includes("ETCDCTL_API="))).toEqual([]);
});
