import { type Inputs, refusedIn, step } from "./steps.ts";

const tcp = (...ports: string[]) => [{ protocol: "tcp", ports }];

describe("ports open to the world", () => {
  const ssh = (inputs: Inputs) =>
    refusedIn(
      step("update", "firewall", "ssh", { new: { direction: "INGRESS", allows: tcp("22"), ...inputs } }),
    );
  const from = (...sourceRanges: string[]) => ({ sourceRanges });

  test.each<[string, Inputs]>([
    ["a /8", from("10.0.0.0/8", "2001:db8::/32", "192.0.2.1")],
    ["tags", { sourceTags: ["controller"] }],
    ["another port", { ...from("0.0.0.0/0"), allows: tcp("8080") }],
    ["UDP", { ...from("0.0.0.0/0"), allows: [{ protocol: "udp" }, { protocol: "17" }] }],
    ["the way out", { ...from("0.0.0.0/0"), direction: "EGRESS" }],
    ["a rule that is off", { ...from("0.0.0.0/0"), disabled: true }],
  ])("allowed: %s", (_, inputs) => {
    expect(ssh(inputs)).toEqual([]);
  });

  test.each<[string, Inputs, string[]]>([
    ["the world", from("0.0.0.0/0"), ["22@0.0.0.0/0"]],
    ["its halves", from("0.0.0.0/1", "128.0.0.0/1"), ["22@0.0.0.0/1", "22@128.0.0.0/1"]],
    ["the IPv6 world", from("::/0"), ["22@::/0"]],
    [
      "all protocols",
      { ...from("0.0.0.0/0"), allows: [{ protocol: "all" }] },
      ["22-2379-2380-6443@0.0.0.0/0"],
    ],
    ["many ports", { ...from("0.0.0.0/0"), allows: tcp("2000-3000") }, ["2379-2380@0.0.0.0/0"]],
    ["no source at all", {}, ["22@0.0.0.0/0"]],
    ["a hidden one", { sourceRanges: "[secret]" }, ["22@hidden-in-the-preview"]],
    ["what is no range", from("hunter2 0/0"), ["22@not-a-range"]],
  ])("refused: %s", (_, inputs, subjects) => {
    expect(ssh(inputs)).toEqual(subjects.map((subject) => `open-to-world:ssh:${subject}`));
  });
});
