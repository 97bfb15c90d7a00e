import { type MockedResource, runWithMocks } from "../components/testing/runWithMocks.ts";

// What `npm start` prints on a machine that cannot run the lab. It shows only inputs that the program has chosen. The
// mocks invent the rest, such as the member list and the public addresses.

/** The release that the lab would run. */
const ETCD_VERSION = "3.4.10";

type Row = readonly string[];

function section(title: string, rows: readonly Row[]): string {
  const width = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const lines = rows.map((row) => `  ${row.map((cell, i) => cell.padEnd(width(i))).join("  ")}`.trimEnd());
  return [`${title}:`, ...lines].join("\n");
}

function vmRow({ inputs }: MockedResource): Row {
  return [inputs.name, inputs.zone, inputs.networkInterfaces[0].networkIp, inputs.machineType];
}

function firewallRow({ inputs }: MockedResource): Row {
  const allows: { protocol: string; ports?: string[] }[] = inputs.allows ?? [];
  const ports = allows.map(({ protocol, ports = [] }) => `${protocol} ${ports.join(", ")}`).join("; ");
  const sources = inputs.sourceRanges?.join(", ") ?? `VMs tagged ${inputs.sourceTags?.join(", ")}`;
  return [inputs.name, ports, `from ${sources}`];
}

function certificateRow({ name, inputs }: MockedResource): Row {
  const uses = ["server", "client"].filter((use) => inputs.allowedUses.includes(`${use}_auth`));
  const days = Math.floor(inputs.validityPeriodHours / 24);
  return [name, inputs.isCaCertificate ? "CA" : uses.join(" and "), `valid for ${days} days`];
}

/** Returns a row for each phase, which is the last word of a Command's name, in the order in which the phases begin. */
function commandRows(names: readonly string[]): Row[] {
  const phaseOf = (name: string) => name.split("-").at(-1);
  return [...new Set(names.map(phaseOf))].map((phase, index) => {
    const commands = names.filter((name) => phaseOf(name) === phase).sort();
    return [`${index + 1}. ${commands.join(", ")}`];
  });
}

async function main(): Promise<void> {
  // The program's warnings advise on deploying the default settings, and nothing is deployed here.
  console.warn = () => {};
  // The result is sorted by name, but the mocks receive each resource only after those that it depends on.
  const commands: string[] = [];
  const { resources, vms, firewallRules } = await runWithMocks(() => import("../index.ts"), {
    project: "etcd-on-gce",
    config: { etcdVersion: ETCD_VERSION },
    mocks: {
      newResource({ type, name }) {
        if (type === "command:remote:Command") commands.push(name);
        return { id: undefined, state: {} };
      },
    },
  });
  const certificates = resources.filter(({ type }) => /^tls:.*SignedCert$/.test(type));
  console.log(`
No VM and no etcd ran: index.ts ran against Pulumi's mocks, with etcd ${ETCD_VERSION} and the default settings.
These are the main resources that \`pulumi up\` would create.

${section("VMs", vms.map(vmRow))}
${section("Firewall rules", firewallRules.map(firewallRow))}
${section("Certificates", certificates.map(certificateRow))}
${section("Commands that run on the VMs over SSH, in order", commandRows(commands))}
`);
}

await main();
