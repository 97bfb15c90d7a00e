import { shippedSettings } from "../../stacks/index.ts";
import { build } from "../components/build.ts";
import { read } from "../repository.ts";

const page = read("docs/operate/first-cluster.md");

test("the resource counts in the page match Pulumi.dev.yaml", async () => {
  const settings = Object.entries(shippedSettings("dev")).map(([name, value]) => [
    name,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  const { resources } = await build(Object.fromEntries(settings));
  const made = resources.filter(({ type }) => type !== "pulumi:pulumi:StackReference");
  // The stack itself counts as a resource.
  const count = made.length + 1;
  expect(page).toContain(`\`+ ${count} to create\``);
  expect(page).toContain(`- ${count} deleted`);
});
