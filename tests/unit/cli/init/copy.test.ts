import { parse } from "yaml";
import { describeCopy } from "../../../../cli/init/decide/stack/copy.ts";
import { configIn } from "../../../../cli/init/goal/copiedFile.ts";
import { type CopyFlags, copyOf } from "../../../../cli/init/goal/copy.ts";
import type { LocalProject, StackFiles } from "../../../../cli/init/goal/localProject.ts";
import { known, unreadable } from "../../../../cli/preflight/fact.ts";
import { inNamespace, projectSettings, requireValidSettings } from "../../../../cli/preflight/stackFile.ts";
import { BELONGS_TO } from "../../../../core/settings/copies.ts";
import { SETTING_NAMES } from "../../../../core/settings/index.ts";

// What `--from` decides from two files. initFrom.test.ts runs the whole command.

const PROD = `# Our cluster.
secretsprovider: gcpkms://projects/prod-1/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd
encryptedkey: AAAA
config:
  gcp:project: prod-1
  gcp:zone: us-west1-a
  app:zones: [us-west1-a, us-west1-b]
  # The release that Kubernetes needs.
  app:etcdVersion: 3.6.18 # See the wiki.
  app:labels:
    environment: prod
    cost-centre: "0815"
  team:retries: 3
  app:namePrefix: blue
  backupBucket: prod-backups
  app:serviceAccountEmail: vms@prod-1.iam.gserviceaccount.com
  app:osLoginServiceAccount: etcd-ssh@prod-1.iam.gserviceaccount.com
  app:restoreFrom: gs://prod-backups/x.db
  app:acceptDataLoss: 0123456789abcdef
`;

function filesOf(text: string): StackFiles {
  const config = configIn(text);
  const { secretsprovider, encryptionsalt } = parse(text) ?? {};
  return {
    readsStackFile: true,
    asksForProtection: false,
    settings: projectSettings(config, "app"),
    encryptedSettings: [],
    provider: inNamespace(config, "gcp"),
    secretsProvider: secretsprovider ?? (encryptionsalt && "a passphrase"),
    envFile: "",
  };
}

interface Case extends Partial<CopyFlags> {
  readonly old?: string;
  readonly own?: string;
  readonly path?: string;
  readonly local?: Partial<LocalProject>;
}

function copy({ old = PROD, own = "", path = "Pulumi.new.yaml", local: fields, ...given }: Case = {}) {
  const flags = { from: "prod", stack: "staging", project: "prod-1", ...given };
  const otherStacks = { prod: known(filesOf(old)), ...fields?.otherStacks };
  const local = {
    dir: "/app",
    entryPoint: "index.ts",
    name: "app",
    stack: flags.stack,
    ...filesOf(own),
    ...fields,
    otherStacks,
  };
  const result = copyOf(local, flags, { old, own, path });
  const text = result.file?.text ?? "";
  return { ...result, text, config: parse(text)?.config, lines: describeCopy(local, result).join("\n") };
}

test("the list says of every setting whether a copy keeps it", () => {
  expect(Object.keys(BELONGS_TO).sort()).toEqual([...SETTING_NAMES].sort());
});

test("a copy to another project and region keeps only the team's settings, as they were written", () => {
  const { text, lines } = copy({ project: "staging-1", region: "Europe-West1" });
  expect(text).toBe(`# Our cluster.
config:
  gcp:project: staging-1
  # The release that Kubernetes needs.
  app:etcdVersion: 3.6.18 # See the wiki.
  app:labels:
    environment: staging
    cost-centre: "0815"
  team:retries: 3
  gcp:region: europe-west1
  app:region: europe-west1
`);
  expect(lines).toMatch(/zones, namePrefix, backupBucket, serviceAccountEmail.*add --os-login/s);
});

test("a copy beside the old stack keeps its zones, and gets a prefix", () => {
  expect(copy().config).toMatchObject({
    "app:zones": ["us-west1-a", "us-west1-b"],
    "app:namePrefix": "staging",
  });
});

test.each(["prod-1", "staging-1"])("a copy in %s gets nothing that opens the old cluster", (project) => {
  const old = `environment: [team/prod-secrets]
${PROD.replace("etcd-ssh@prod-1", "etcd-ssh@logins-1")}  app:caTrusted: [2, 3]
  app:caActive: 2
  app:caCertificates: {ca-2: PEM}
  app:caPrivateKeys: {ca-2: {secure: v1:AAAA}}
  gcp:credentials: {secure: v1:AAAA}
  gcp:impersonateServiceAccount: deploy@prod-1.iam.gserviceaccount.com
  gcp:accessToken: ya29.token
`;
  const { text, lines, missingSecrets } = copy({ old, project });
  expect(text).not.toMatch(/app:ca|etcd-ssh|gcp:credentials|ya29|deploy@|prod-secrets/);
  expect(missingSecrets).toEqual([]);
  expect(lines).toMatch(/gcp:accessToken, environment.*generates a CA of its own.*add --os-login/s);
});

test("a decision to go without backups is kept", () => {
  expect(
    copy({ old: PROD.replace("backupBucket: prod-backups", 'backupBucket: ""') }).config.backupBucket,
  ).toBe("");
});

test.each([
  ["Prod_EU.2", "", "prod-eu-2"],
  ["production-eu-west", "", "production-eu"],
  ["2027", "", "etcd"],
  ["blue", "", "blue2"],
  ["no", "", "no"],
  ["staging", `  app:networkName: ${"n".repeat(45)}\n`, "stag"],
])("the stack %s gets a prefix that is valid and free", (stack, line, expected) => {
  const { text } = copy({ stack, old: PROD + line });
  const { config } = parse(text, { version: "1.1" });
  const { namePrefix, labels } = requireValidSettings(projectSettings(config, "app"));
  expect([namePrefix, labels.environment]).toEqual([expected, stack.toLowerCase().replace(".", "-")]);
});

test("a third stack in the new project calls for a prefix too, and a template does not", () => {
  const dev = known(filesOf("config:\n  gcp:project: dev-1\n"));
  expect(copy({ project: "dev-1", local: { otherStacks: { dev } } }).file?.namePrefix).toBe("staging");
  const template = known({ ...filesOf(""), envFile: "export PROJECT=dev-1\n" });
  expect(copy({ project: "dev-1", local: { otherStacks: { template } } }).file?.namePrefix).toBeUndefined();
});

test("a program that sets its arguments in code is told to set the prefix", () => {
  const { config, lines } = copy({ local: { readsStackFile: false } });
  expect([config["app:namePrefix"], lines]).toEqual([
    undefined,
    expect.stringContaining("Your program has to"),
  ]);
});

test("labels that are one string get the new environment too", () => {
  const old = "config:\n  app:labels: team=007,environment=prod\n";
  expect(copy({ old }).config["app:labels"]).toEqual({ team: "007", environment: "staging" });
});

test("secrets are left out and listed, until the new stack has them", () => {
  const old = `${PROD.replace("gs://prod-backups/x.db", "{secure: v1:AAAA}")}  team:db:
    host: db.internal
    pass.word: {secure: v1:AAAA}
  team:tokens: [a, {secure: v1:AAAA}]
  app:etcdDownloadBaseUrl: https://me:hunter2@mirror.example.com
`;
  const { text, config, lines } = copy({ old });
  expect(text).not.toMatch(/AAAA|hunter2/);
  expect(config["team:db"]).toEqual({ host: "db.internal" });
  expect(lines).toContain('again: team:db["pass.word"], team:tokens, app:etcdDownloadBaseUrl.');
  const own = `${text}  team:tokens: {secure: v1:BBBB}\n`;
  expect(copy({ old, own }).missingSecrets).toEqual([["team:db", "pass.word"], ["app:etcdDownloadBaseUrl"]]);
});

test("aliases and merges keep their values, and hide nothing that belongs to the old cluster", () => {
  const old = `shared: &shared
  app:backupBucket: prod-backups
  app:controllerCount: 5
  team:size: small
config:
  <<: *shared
  gcp:project: &project prod-1
  app:namePrefix: &prefix blue
  team:size: large
  team:names: [*project, *prefix]
`;
  expect(copy({ old, project: "staging-1" }).config).toEqual({
    "gcp:project": "staging-1",
    "gcp:region": "us-west1",
    "app:region": "us-west1",
    "app:controllerCount": 5,
    "team:size": "large",
    "team:names": ["prod-1", "blue"],
  });
});

test("a project in JSON gets JSON", () => {
  const { text } = copy({ old: JSON.stringify(parse(PROD)), path: "Pulumi.new.json" });
  expect(JSON.parse(text).config).toMatchObject({ "team:retries": 3, "app:namePrefix": "staging" });
});

describe("in another region", () => {
  const subnet = (region: string) => `projects/net-1/regions/${region}/subnetworks/etcd`;
  const key = (location: string) => `projects/keys-1/locations/${location}/keyRings/r/cryptoKeys/k`;
  const region = "us-east1";

  test("it stops until the subnet and the disks' key are changed", () => {
    const old = `${PROD}  app:subnetwork: ${subnet("us-west1")}\n  app:diskKmsKey: ${key("us-west1")}\n`;
    const { text, obstacles } = copy({ old, region });
    expect(obstacles).toEqual([
      expect.stringMatching(/^subnetwork.* in us-east1/),
      expect.stringMatching(/^diskKmsKey/),
    ]);
    const own = text.replace(subnet("us-west1"), subnet(region));
    expect(copy({ old, own }).obstacles).toEqual([expect.stringMatching(/^diskKmsKey/)]);
    expect(copy({ old, own: own.replace(key("us-west1"), key(region)), region }).obstacles).toEqual([]);
    expect(copy({ old }).obstacles).toEqual([]);
  });

  test.each([
    ["global", 0],
    ["us", 0],
    ["europe", 1],
  ])("a key in %s is %i obstacles", (location, count) => {
    expect(copy({ old: `${PROD}  app:diskKmsKey: ${key(location)}\n`, region }).obstacles).toHaveLength(
      count,
    );
  });
});

describe("the new stack's own file", () => {
  test("is kept if it names the project", () => {
    expect(copy({ own: "config:\n  gcp:project: prod-1\n" }).file).toBeUndefined();
  });

  test("is replaced if it is a template", () => {
    const { replacesSettings, config } = copy({ own: "config:\n  app:controllerCount: 1\n" });
    expect([replacesSettings, config["app:controllerCount"]]).toEqual([true, undefined]);
  });

  test("keeps the key that `pulumi stack init` has put in it", () => {
    const { text, replacesSettings } = copy({ own: "encryptionsalt: v1:abc=:v1:d/e+f\n" });
    const { config: _, ...fields } = parse(text);
    expect([fields, replacesSettings]).toEqual([{ encryptionsalt: "v1:abc=:v1:d/e+f" }, false]);
  });
});

test.each<[Case, string]>([
  [{ from: "prdo" }, '--from: got "prdo"; give the name of a stack that has a file. This project has: prod'],
  [{ from: "constructor" }, "This project has: prod"],
  [{ stack: "Prod" }, "that is the stack to create"],
  [{ from: "bad", local: { otherStacks: { bad: unreadable("cannot read it") } } }, "cannot read it"],
  [{ old: "# Nothing.\n" }, "no settings to copy"],
  [{ own: "config:\n  gcp:project: other-1\n" }, "is for other-1, so it was left unchanged"],
  [{ own: "encryptionsalt: x\nconfig:\n  app:controllerCount: 1\n" }, "has settings and a key"],
])("%j is refused", (given, reason) => {
  expect(() => copy(given)).toThrow(reason);
});
