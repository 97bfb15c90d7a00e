import { containsRange } from "../../../../core/cidr.ts";
import { manualBlock } from "../../../manual/blocks.ts";
import { read } from "../../repository.ts";
import { Scene } from "./scene.ts";

const suggestionFor = async (settings: Record<string, unknown>) =>
  /`pulumi config set` asks for .*?(?:enter (\S+),|press Enter)/
    .exec(
      (
        await new Scene()
          .set({ deletionProtection: true, backupBucket: "", alerts: false, ...settings })
          .run()
      ).text,
    )
    ?.slice(1);

test("init and the manual suggest the same range, and the example's node has an address in it", async () => {
  const [range = "none"] = (await suggestionFor({})) ?? [];
  expect(read("docs/operate/production.md")).toContain(`enter \`${range}\``);
  expect(read("docs/operate/control-plane.md")).toContain(`in \`${range}\``);
  const [, address] = /networkIp: "(.*?)"/.exec(manualBlock("own-resources")) ?? [];
  expect(containsRange(range, `${address}/32`)).toBe(true);
});

test.each([
  ["10.7.0.64/26", "10.7.0.96/28"],
  ["10.7.0.0/27", undefined],
])("for the subnet %s, the suggested range is %s", async (subnetCidr, range) => {
  expect(await suggestionFor({ subnetCidr })).toEqual([range]);
});
