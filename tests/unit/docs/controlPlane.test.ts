import { execFileSync } from "node:child_process";
import { needs } from "../../needs";
import { read } from "../repository";

const OUTPUTS = { caCertPem: "CA", etcdClientCertPem: "CERT", etcdClientKeyPem: "KEY" };

needs("jq").test.each([
  ["at the top level", OUTPUTS],
  ["under the name etcd", { etcd: OUTPUTS, other: "x" }],
])("the commands for kubeadm read outputs that are exported %s", (_, exported) => {
  const lines = read("docs/operate/control-plane.md").split("\n");
  const commands = lines.filter((line) => /^output[ (]/.test(line)).map((line) => line.replace(/ >".*/, ""));
  const pulumi = `pulumi() { [[ $* == *"--json --show-secrets" ]] && echo '${JSON.stringify(exported)}'; }`;
  const printed = execFileSync("bash", ["-ec", [pulumi, ...commands].join("\n")], { encoding: "utf8" });
  expect(printed).toBe("CA\nCERT\nKEY\n");
});
