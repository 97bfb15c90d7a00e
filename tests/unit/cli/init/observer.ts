import type * as Observe from "../../../../cli/init/observe/observe.ts";
import type * as Stack from "../../../../cli/init/observe/stack.ts";
import type { Scene } from "./scene.ts";
import { gcloudAnswer, listStacks, permissionsIn } from "./sceneAnswers.ts";

// The real observer, with a scene in place of the modules that call out. It is loaded in a registry of its own, so that the
// order of a test's imports cannot let a real gcloud through, and so that a test can use the real modules beside it.

const ROOT = "../../../..";
let scene: Scene;

/** Answers from the scene, unless the test has made this look-up fail. */
async function lookUp<T>(request: string, answer: () => T): Promise<T> {
  const [, message] = scene.failures.find(([pattern]) => pattern.test(request)) ?? [];
  if (message !== undefined) throw new Error(message);
  return structuredClone(answer());
}

class Monitoring {
  policies = () => lookUp("monitoring", () => scene.readMonitoring().policies);
  channels = () => lookUp("monitoring", () => scene.readMonitoring().channels);
  reportingClusters = () => lookUp("monitoring", () => scene.readMonitoring().reporting);
}

const { factOf, factsOf } = jest.requireActual(`${ROOT}/cli/preflight/fact.ts`);

/** The exports that each module gets in place of its own. */
const REPLACED: Record<string, object> = {
  "cli/gcloud.ts": {
    gcloudJson: (...args: string[]) => lookUp(`gcloud ${args.join(" ")}`, () => gcloudAnswer(scene, args)),
  },
  "cli/pulumi.ts": {
    runPulumi: (_: object, args: string[], { env }: { env: NodeJS.ProcessEnv }) =>
      lookUp(`pulumi ${args.join(" ")} ${env.PULUMI_BACKEND_URL}`, () =>
        listStacks(scene, env.PULUMI_BACKEND_URL ?? ""),
      ).then(
        (stacks) => ({ exitCode: 0, stdout: JSON.stringify(stacks), stderr: "" }),
        ({ message }) => ({ exitCode: 255, stdout: "", stderr: message }),
      ),
  },
  "cli/alerts/monitoringApi.ts": { Monitoring },
  "cli/backups/storage.ts": {
    recoverableUntil: (bucket: string) => lookUp("deleted buckets", () => scene.deletedBuckets[bucket]),
    gcloudStorage: {
      list: (bucket: string) =>
        lookUp("backups", () =>
          (scene.buckets[bucket]?.objects ?? []).map((name) => ({ address: `gs://${bucket}/${name}` })),
        ),
    },
  },
  "client/http/releaseChecksums.ts": {
    downloadChecksums: (version: string) =>
      lookUp("checksums", () => ({ version, url: "SHA256SUMS", text: scene.checksums })),
  },
  "cli/preflight/lookUps.ts": {
    observePermissions: (_: object, tests: Parameters<typeof permissionsIn>[1]) => {
      const byLabel = Map.groupBy(tests, ({ on }) => on.label);
      return factsOf(byLabel.keys(), (label: string) =>
        factOf(lookUp("permissions", () => permissionsIn(scene, byLabel.get(label) ?? []))),
      );
    },
  },
  "cli/init/observe/github.ts": { observeGitHub: async () => scene.github },
  "cli/init/observe/stack.ts": { observeClusters: () => factOf(lookUp("state", () => scene.clusters)) },
};

let real: typeof Observe & typeof Stack;
jest.isolateModules(() => {
  const paths = Object.keys(REPLACED).map((path) => `${ROOT}/${path}`);
  for (const [index, exports] of Object.values(REPLACED).entries())
    jest.doMock(String(paths[index]), () => ({ ...jest.requireActual(String(paths[index])), ...exports }));
  real = {
    ...require(`${ROOT}/cli/init/observe/observe.ts`),
    ...require(`${ROOT}/cli/init/observe/stack.ts`),
  };
  for (const path of paths) jest.dontMock(path);
});

/** Points the observer at a scene. Only one scene can be observed at a time. */
export function observerOf(observed: Scene): Pick<typeof real, "observe" | "searchForStack"> {
  scene = observed;
  return real;
}
