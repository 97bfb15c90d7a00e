import { spawnSync } from "node:child_process";
import { manualBlock } from "../../manual/blocks";
import { needs } from "../../needs";
import { ROOT } from "../repository";

const ANCESTORS = [
  { type: "project", policy: { bindings: [{ role: "roles/storage.admin", members: ["user:bucket@x"] }] } },
  { type: "folder", policy: {} },
  {
    type: "organization",
    policy: {
      bindings: [
        { role: "roles/compute.networkViewer", members: ["group:net@x", "user:ann@x"] },
        { role: "organizations/1/roles/custom", members: ["user:bob@x"] },
      ],
    },
  },
];

needs("jq").test(
  "the host key check finds inherited roles by permission, and names the roles that it cannot read",
  () => {
    const block = manualBlock("list-host-key-readers");
    const gcloud = `gcloud() {
    case "$2 $4" in
      get-ancestors-iam-policy*) echo '${JSON.stringify(ANCESTORS)}' ;;
      *networkViewer) echo '{"includedPermissions": ["compute.instances.list"]}' ;;
      *storage.admin) echo '{"includedPermissions": ["compute.instances.getIamPolicy"]}' ;;
      *) return 1 ;;
    esac
  }`;
    const { stdout } = spawnSync("bash", ["-c", `${gcloud}\n${block}`], { cwd: ROOT, encoding: "utf8" });
    expect(stdout.trim().split("\n")).toEqual([
      "roles/compute.networkViewer: group:net@x user:ann@x",
      "not checked: organizations/1/roles/custom: user:bob@x",
    ]);
  },
);
