import * as pulumi from "@pulumi/pulumi";
import { lookUpSettings } from "../../../../components/planning/settingLookups.ts";
import { settingsOf } from "../../core/plan/cases.ts";
import { CLOUD, type Cloud, graphOf } from "../mocks.ts";

const ACCOUNT = "vms@p.iam.gserviceaccount.com";
const ACT_AS = "iam.serviceAccounts.actAs";

const cloud: Cloud = (token, asked) =>
  token.endsWith(":getClientConfig") ? { accessToken: "token", project: "acme-prod" } : CLOUD(token, asked);

afterEach(() => jest.restoreAllMocks());

/** Checks the settings of a running cluster, while IAM gives this answer about the VMs' service account. */
async function lookUpWith(answer: () => Response, isPreview = false, serviceAccountEmail = ACCOUNT) {
  const iam = jest.spyOn(globalThis, "fetch").mockImplementation(async () => answer());
  const program = async () => {
    const settings = settingsOf({ serviceAccountEmail });
    const parent = new pulumi.ComponentResource("a:b:Cluster", "etcd");
    return (await lookUpSettings(settings, { isFirstRun: false, dependenciesExist: true }, parent))
      .lookupProblems;
  };
  const { exported: problems, warnings } = await graphOf(program, {}, cloud, { isPreview });
  return { problems, warnings, requests: iam.mock.calls };
}

describe("the permission to run VMs as serviceAccountEmail", () => {
  // IAM omits an empty list of permissions.
  const denied = () => Response.json({});

  test("is tested with the provider's credentials", async () => {
    const { problems, warnings, requests } = await lookUpWith(() => Response.json({ permissions: [ACT_AS] }));
    expect([problems, warnings]).toEqual([[], []]);
    expect(requests).toMatchObject([
      [
        `https://iam.googleapis.com/v1/projects/-/serviceAccounts/${encodeURIComponent(ACCOUNT)}:testIamPermissions`,
        {
          method: "POST",
          headers: { Authorization: "Bearer token" },
          body: JSON.stringify({ permissions: [ACT_AS] }),
        },
      ],
    ]);
  });

  test("is required, and the refusal names the role to grant", async () => {
    expect((await lookUpWith(denied)).problems).toEqual([
      expect.stringMatching(`^serviceAccountEmail: .*${ACCOUNT} --role=roles/iam.serviceAccountUser`),
    ]);
  });

  test.each([
    ["vms@acme-accounts.iam.gserviceaccount.com", "acme-accounts"],
    ["123456789012-compute@developer.gserviceaccount.com", "acme-prod"],
  ])("is granted on %s with a command that names the project %s", async (account, project) => {
    expect((await lookUpWith(denied, false, account)).problems).toEqual([
      expect.stringContaining(` --member=YOU --project=${project}\``),
    ]);
  });

  test("is not tested in a preview, whose account does not need it", async () => {
    expect(await lookUpWith(denied, true)).toEqual({ problems: [], warnings: [], requests: [] });
  });

  test.each([403, 429, 503])("does not count as missing if the call fails with status %i", async (code) => {
    const { problems, warnings } = await lookUpWith(() =>
      Response.json({ error: { code, message: "Google's reason" } }, { status: code }),
    );
    expect([problems, warnings]).toEqual([
      [],
      [expect.stringMatching(/^could not check .*: Google's reason$/)],
    ]);
  });

  test("gets only a warning if IAM cannot be reached, which names the cause", async () => {
    const unreachable = () => {
      throw new TypeError("fetch failed", { cause: new Error("certificate has expired") });
    };
    expect(await lookUpWith(unreachable)).toMatchObject({
      problems: [],
      warnings: [
        "could not check serviceAccountEmail against Google Cloud: could not reach iam.googleapis.com: certificate has expired",
      ],
    });
  });

  test("is asked of a unit test's own `fetch`, even on a machine with a proxy", async () => {
    jest.replaceProperty(process, "env", { HTTPS_PROXY: "http://127.0.0.1:9" });
    expect((await lookUpWith(denied)).requests).toHaveLength(1);
  });
});
