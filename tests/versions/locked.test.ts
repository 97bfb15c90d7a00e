import { Lab } from "../e2e/harness/lab.ts";
import { testLifecycle } from "./lifecycle.ts";

// The checkout's own program, with the packages in package-lock.json. The workflow `official-plugins` runs this test
// with Pulumi's official plugins.

const TIMEOUT_MS = 1_800_000;
jest.setTimeout(TIMEOUT_MS);

const lab = new Lab(TIMEOUT_MS);

beforeAll(() => lab.boot());
afterAll(() => lab.down());

testLifecycle(lab, { flags: [], subnetName: "kubernetes", configure: (settings) => lab.set(settings) });
