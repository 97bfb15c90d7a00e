import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { installInto } from "../../installed.ts";
import { testPackages } from "../../testPackages.ts";
import { controllers } from "../harness/cluster.ts";
import { type Lab, UP } from "../harness/lab.ts";
import { keyLines, leaks } from "../harness/secrets.ts";

const HOSTS = controllers(3);

const MODULE_PROJECT = {
  "package.json": '{ "type": "module" }',
  "Pulumi.yaml":
    "name: copy-files\nmain: index.ts\nruntime: { name: nodejs, options: { typescript: false } }\n",
};

/** Follows the advice of "Run commands on the controllers" in docs/operate/control-plane.md. */
const COPY_FILES = `
import { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { readEtcdStack } from "etcd-on-gce";

export default async () => {
  const etcd = await readEtcdStack(\`organization/etcd-on-gce/\${pulumi.getStack()}\`);
  const files = {
    "ca.pem": etcd.publicOutputs.caCertPem,
    "client.pem": etcd.publicOutputs.etcdClientCertPem,
    "client-key.pem": etcd.outputs.etcdClientKeyPem,
  };
  for (const index of etcd.addresses.keys()) {
    for (const [file, content] of Object.entries(files)) {
      new remote.Command(\`copy-to-\${index}-\${file}\`, {
        connection: etcd.connection(index),
        create: \`sudo install -D -m 600 /dev/stdin /etc/kubernetes/etcd/\${file}\`,
        stdin: content,
        addPreviousOutputInEnv: false,
      });
    }
  }
};
`;

/** The files that matter of a project from `pulumi new typescript`, which runs as CommonJS under ts-node. */
const TS_NODE_PROJECT = {
  "Pulumi.yaml": "name: thirty-commands\nruntime: nodejs\n",
  "tsconfig.json": JSON.stringify({
    compilerOptions: { strict: true, target: "es2020", module: "commonjs" },
  }),
};

/**
 * Each Command reads the stack and asks for its connection anew, as separate modules would. It ends only when all ten
 * have started on its controller, so no connection is idle when the others open.
 */
const THIRTY_COMMANDS = `
import { remote } from "@pulumi/command";
import { readEtcdStack } from "etcd-on-gce";

async function command(index: number, number: number) {
  const etcd = await readEtcdStack("organization/etcd-on-gce/lab", number % 2 ? "etcd" : undefined);
  const wait = "until [ $(ls /tmp/started-* | wc -l) = 10 ]; do sleep 1; done";
  const create = \`touch /tmp/started-\${number} && timeout 300 sh -c '\${wait}' && hostname\`;
  return new remote.Command(\`command-\${index}-\${number}\`, { connection: etcd.connection(index), create }).stdout;
}

export = async () => ({
  hosts: [0, 1, 2].flatMap((index) => [...Array(10).keys()].map((number) => command(index, number))),
});
`;

/** Programs of a user's own that read a stack of three controllers with `exportSshAccess`. */
export function testReaders(lab: Lab): void {
  /** Creates a project that has the package installed, and returns the flags that select it. */
  function projectWith(name: string, files: Record<string, string>): string[] {
    const project = join(lab.dir, name);
    mkdirSync(project);
    installInto(project);
    for (const [file, text] of Object.entries(files)) writeFileSync(join(project, file), text);
    return ["-C", project];
  }

  test("a program copies the three files to each controller, and shows the key nowhere", async () => {
    const project = projectWith("copy-files", { ...MODULE_PROJECT, "index.ts": COPY_FILES });
    const { output } = await lab.must(...UP, "--diff", ...project);
    const outputs = await lab.outputs();
    const files = {
      "ca.pem": outputs.caCertPem,
      "client.pem": outputs.etcdClientCertPem,
      "client-key.pem": outputs.etcdClientKeyPem,
    };
    for (const host of HOSTS) {
      for (const [file, content] of Object.entries(files)) {
        const path = `/etc/kubernetes/etcd/${file}`;
        expect(await lab.onHost(host, "cat", path)).toBe(String(content).trimEnd());
        expect(await lab.onHost(host, "stat", "--format=%U %a", path)).toBe("root 600");
      }
    }
    // sudo writes each command line to the journal. The secret watcher checks the state.
    const journal = await lab.onHost("controller-0", "journalctl", "--identifier=sudo");
    expect(journal).toContain("client-key.pem");
    expect(leaks(keyLines(String(outputs.etcdClientKeyPem)).lines, output + journal)).toEqual([]);

    await lab.onHost("controller-1", "rm", "-r", "/etc/kubernetes");
    const again = await lab.must(...UP, "--replace", "**::copy-to-1-*", ...project);
    expect(again.output).toMatch(/\b3 replaced\b/);
    const copied = await lab.onHost("controller-1", "ls", "/etc/kubernetes/etcd");
    expect(copied.split("\n").sort()).toEqual(Object.keys(files).sort());
  });

  test("ten Commands run at the same time on each controller, in a program under ts-node", async () => {
    lab.env.NODE_PATH = testPackages();
    const project = projectWith("thirty-commands", { ...TS_NODE_PROJECT, "index.ts": THIRTY_COMMANDS });
    const { output } = await lab.must(...UP, "--parallel", "30", ...project);
    const hosts = [...output.matchAll(/\[\d+\] *: "(controller-\d)"/g)].map(([, host]) => host);
    expect(hosts).toEqual(HOSTS.flatMap((host) => Array(10).fill(host)));
  });
}
