import { SETTINGS, type SettingsArgs, settingsArgs } from "../../../../core/settings/index.ts";
import { declarationsOf } from "./declarations.ts";
import { render } from "./render.ts";
import { DEFAULTS, NOW, type Stack, VARIANTS } from "./stacks.ts";

// If you meant to change what the program declares, update the snapshots: docs/develop/testing.md#update-the-snapshots

jest.mock("../../../../client/remoteFiles", () => ({
  programFiles: () => ({ "module.py": "" }),
  readRemote: (file: string) => `<remote/${file}>\n`,
}));
// The supplied CA is new in every run, so hash its placeholder instead.
jest.mock("../../../../core/controller/contentHash", () => {
  const { contentHash } = jest.requireActual("../../../../core/controller/contentHash");
  return {
    contentHash: (texts: string[]) => contentHash(texts.map(require("./render.ts").withPlaceholders)),
  };
});
// As under `runWithMocks`, the program must not run gcloud, open a tunnel or wait for OS Login.
jest.mock("../../../../components/engine/mockRun", () => ({
  ...jest.requireActual("../../../../components/engine/mockRun"),
  reachesControllers: () => false,
}));

// Jest would put quotes around the YAML.
expect.addSnapshotSerializer({ test: (value) => typeof value === "string", serialize: (text) => text });

beforeAll(() => {
  // Only the date is fixed. The SDK needs the real timers.
  jest.useFakeTimers({
    now: NOW,
    doNotFake: [
      "nextTick",
      "queueMicrotask",
      "setImmediate",
      "clearImmediate",
      "setTimeout",
      "clearTimeout",
      "setInterval",
      "clearInterval",
      "performance",
      "hrtime",
    ],
  });
  jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed"));
  // An explicit gcp provider takes default inputs from variables such as GOOGLE_REGION.
  jest.replaceProperty(process, "env", {});
});

afterAll(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

const results = new Map<Stack, object>();

async function declaredBy(stack: Stack): Promise<object> {
  const declarations = results.get(stack) ?? (await declarationsOf(stack));
  results.set(stack, declarations);
  return declarations;
}

test("everything that a new cluster declares", async () => {
  expect(render(await declaredBy(DEFAULTS))).toMatchSnapshot();
});

test.each(Object.entries(VARIANTS))("what differs for %s", async (_, variant) => {
  expect(render(await declaredBy(variant), await declaredBy(variant.base))).toMatchSnapshot();
});

test("every setting differs from its default in at least one stack in stacks.ts", () => {
  const stacks = Object.values(VARIANTS).map(({ settings }) => settingsArgs(settings));
  const isUsed = (name: keyof SettingsArgs) =>
    stacks.some(
      (args) => name in args && JSON.stringify(args[name]) !== JSON.stringify(SETTINGS[name].default),
    );
  expect((Object.keys(SETTINGS) as (keyof SettingsArgs)[]).filter((name) => !isUsed(name))).toEqual([]);
});
