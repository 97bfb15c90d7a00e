import { shippedSettings } from "../../stacks";
import { build } from "../components/build";
import { read } from "../repository";

// The real tunnel would listen on a port, and look for gcloud on this machine.
jest.mock("../../../components/resources/iapTunnel", () => ({
  requireGcloud: () => undefined,
  throughIap: (slot: number) => ({ host: "127.0.0.1", port: slot }),
}));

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
