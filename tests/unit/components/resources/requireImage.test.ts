import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REFUSED_TITLE } from "../../../../core/plan/messages.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import type { Cloud } from "../mocks.ts";
import { previewOf } from "../preview.ts";

const withoutImage: Cloud = (token, asked) => {
  if (token.endsWith(":getImage"))
    throw new Error("error retrieving image information: googleapi: Error 404");
  return cloudOf()(token, asked);
};

function previewReplacing(replaced: readonly string[], cloud: Cloud) {
  const program = () => new EtcdCluster("etcd", REQUIRED).outputs();
  return previewOf(program, (name) => replaced.includes(name), outputsOf(), cloud);
}

afterEach(() => jest.restoreAllMocks());

test("a preview that replaces VMs fails if the image is gone, and names them and the way out", async () => {
  const { error } = await previewReplacing(["controller-0", "controller-2"], withoutImage);
  expect(error).toContain(`${REFUSED_TITLE}\nPulumi would delete the VM of controller-0, controller-2, and`);
  expect(error).toMatch(/image: got .*404.*\nLeave out the --replace flag.* Set image to one that exists/);
});

test("a preview that replaces something else only warns of the image", async () => {
  const { error, warnings } = await previewReplacing(["member-1-converge"], withoutImage);
  expect(error).toBeUndefined();
  expect(warnings).toContainEqual(expect.stringContaining("does not exist in Google Cloud"));
});

test("a VM may be replaced while the image exists", async () => {
  expect((await previewReplacing(["controller-0"], cloudOf())).error).toBeUndefined();
});

test("a preview that replaces a VM fails if serviceAccountEmail has been deleted, and any other goes on", async () => {
  const settings = { serviceAccountEmail: "vms@etcd-project.iam.gserviceaccount.com" };
  const cloud: Cloud = (token, asked) => {
    if (!token.endsWith(":getAccount")) return cloudOf(settings)(token, asked);
    // IAM only says that an account does not exist if the request names its project.
    const namesProject = asked.accountId?.startsWith("projects/etcd-project/");
    throw new Error(
      namesProject ? `${asked.accountId} not found` : "googleapi: Error 403: Permission denied",
    );
  };
  const preview = (replaced: string) =>
    previewOf(
      () => new EtcdCluster("etcd", { ...REQUIRED, ...settings }).outputs(),
      (name) => name === replaced,
      outputsOf(settings),
      cloud,
    );
  expect((await preview("controller-0")).error).toMatch(
    /could not create a new one:\n.*serviceAccountEmail: got "vms@/,
  );
  expect((await preview("member-1-converge")).error).toBeUndefined();
});
