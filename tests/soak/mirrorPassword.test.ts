import { Cluster } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { ProcessWatch } from "../e2e/harness/secrets.ts";

// The harness searches the state for the secret settings after every test.

const PASSWORD = "geheim42";
const lab = new Lab();

beforeAll(() => lab.boot());
afterAll(() => lab.down());

test("a password in the mirror's URL works, and never appears in plaintext", async () => {
  const url = `http://u:${PASSWORD}@10.240.0.1:8701/etcd`;
  await lab.quietly("pulumi", "config", "set", "--secret", "etcd-on-gce:etcdDownloadBaseUrl", url);
  const preview = await lab.must("pulumi", "preview", "--non-interactive", "--diff");
  const watch = new ProcessWatch();
  await lab.mustUp();
  const seen = watch.stop();
  // Pulumi passes the settings to the program in an environment variable, so skip that one process.
  const others = seen.split("\n").filter((text) => !text.includes("PULUMI_CONFIG="));
  expect(others.join("\n")).not.toContain(PASSWORD);
  expect(preview.output).not.toContain(PASSWORD);
  const failed = await lab.upRefused({ etcdSha256: "0".repeat(64) });
  expect(failed).toContain("wrong checksum for http://10.240.0.1:8701/etcd/");
  await lab.unset("etcdSha256");
  const log = await lab.onHost(
    "controller-0",
    "sh",
    "-c",
    "journalctl --no-pager | cat; cat /var/log/*.log 2>/dev/null || true",
  );
  expect([log, ...lab.printed].join("\n")).not.toContain(PASSWORD);
  await lab.mustUp();
  await new Cluster(lab).expectAsDeclared();
  // The diff must not show the old value when the URL changes.
  await lab.quietly(
    "pulumi",
    "config",
    "set",
    "--secret",
    "etcd-on-gce:etcdDownloadBaseUrl",
    url.replace("u:", "v:"),
  );
  expect((await lab.must("pulumi", "preview", "--non-interactive", "--diff")).output).not.toContain(PASSWORD);
});

test("any other secret setting is refused before it reaches the state", async () => {
  const secret = (name: string, value: string) =>
    lab.quietly("pulumi", "config", "set", "--secret", "--path", `etcd-on-gce:${name}`, value);
  await secret("labels.team", PASSWORD);
  await secret("nosuch", PASSWORD);
  const output = await lab.upRefused();
  expect(output).toContain("labels is a secret in the stack's settings, and would be readable in");
  // It may be the program's own secret, which the user must not be told to expose.
  expect(output).not.toContain("nosuch is a secret");
  expect(output).not.toContain(PASSWORD);
});

test("a secret that is not a setting is refused, with the way to declare it", async () => {
  await lab.unset("labels");
  const output = await lab.upRefused();
  expect(output).toContain('stackSettings({ ownKeys: ["nosuch"] })');
  expect(output).not.toContain(PASSWORD);
});
