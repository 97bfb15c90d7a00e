import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { manualBlock } from "../manual/blocks.ts";
import { testConsumerStack } from "./cases/consumerStack.ts";
import { testControlPlaneStack } from "./cases/controlPlaneStack.ts";
import { Repository } from "./harness/repository.ts";

// A team's repository from `npm run new`, with its own node_modules, and prod's state in a bucket under a KMS key.

const AS_DECLARED = /^Everything .*is as declared/m;
const NO_CHANGES = "pulumi preview --stack prod --expect-no-changes";
const PROGRAM_OF_0_15 = `const { EtcdCluster, stackSettings } = require("etcd-on-gce");
module.exports = new EtcdCluster("etcd", stackSettings()).outputs();
`;

const lab = new Lab();
const backups = new Backups(lab);
const own = new Repository(lab, "etcd");
const fork = new Repository(lab, "fork");

const paste = (block: string) => own.type(0, `export PULUMI_SKIP_CONFIRMATIONS=true\n{\n${block}} || exit`);
const inProd = (commands: string) => own.type(0, `source Pulumi.prod.env\n${commands}`);

beforeAll(async () => {
  await backups.boot();
  await own.generate();
  await own.start([]);
  await own.prepareStacks(backups);
});
afterAll(() => own.stop().finally(() => lab.down()));

test("the production guide's blocks create a cluster, verify it and test its first backup", async () => {
  const answer = "10.240.0.32/28";
  expect(await paste(`{\n${manualBlock("create-prod")}} <<<${answer}\n`)).toMatch(
    /started, controller-2.*is as declared.*^Test restore: +succeeded$/ms,
  );
});

test("the policy pack checks a preview", async () => {
  expect(await inProd(`${NO_CHANGES} --policy-pack policy`)).toContain("✅ etcd-on-gce@");
});

test("an upgrade installs the new package, and the workflows' steps then deploy and verify it", async () => {
  // Make the repository look as if 0.15.0 had written it: with another package, in CommonJS, and without the example.
  const record = JSON.parse(own.read(".etcd-on-gce.json"));
  const [tarball] = readdirSync(join(own.dir, "vendor"));
  const [from, to] = [`vendor/${tarball}`, "vendor/etcd-on-gce-0.15.0-0.tgz"];
  const kept = Object.entries(record.ourFiles).filter(([path]) => !/^(vendor|examples)\//.test(path));
  const ourFiles = { ...Object.fromEntries(kept), [to]: record.ourFiles[from] };
  own.write("index.js", PROGRAM_OF_0_15);
  own.write("Pulumi.yaml", own.read("Pulumi.yaml").replace("index.ts", "index.js"));
  await own.type(0, "rm -r index.ts tsconfig.json examples && npm pkg delete type");
  own.write(".etcd-on-gce.json", JSON.stringify({ ...record, version: "0.15.0", ourFiles }));
  await own.type(0, `mv ${from} ${to} && sed -i 's#${from}#${to}#' package.json package-lock.json`);
  await own.type(
    0,
    "git add --all && git -c user.name=You -c user.email=you@example.com commit --quiet --message Old",
  );
  const settings = own.read("Pulumi.prod.yaml");

  expect(await own.generate()).toMatch(/from etcd-on-gce 0\.15\.0 .*^## 0\.16\.0$/ms);
  expect([readdirSync(join(own.dir, "vendor")), own.read("Pulumi.prod.yaml")]).toEqual([[tarball], settings]);
  await own.type(0, "git add --all");
  expect(await own.type(0, own.workflow("preview.yml", "prod"), "reader")).toContain("Safe: nothing changes");
  expect(await own.type(0, own.workflow("up-stack.yml", "prod"))).toMatch(AS_DECLARED);
  expect(await own.type(0, own.workflow("nightly.yml", "prod"), "reader")).toMatch(AS_DECLARED);
});

test("a fork declares the same cluster, so a team that leaves one sees no change", async () => {
  fork.copySources();
  for (const file of ["Pulumi.prod.yaml", "Pulumi.prod.env"]) fork.write(file, own.read(file));
  expect(await inProd(`cd '${fork.dir}'\n${NO_CHANGES}`)).toContain("unchanged");
});

testConsumerStack(own, fork);
testControlPlaneStack(lab, backups, own, fork);
