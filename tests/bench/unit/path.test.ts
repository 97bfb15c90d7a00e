import { longestChain, withHostKeyWaits } from "../path.ts";

const link = (name: string, ms: number, ...after: string[]) => ({ name, ms, after });

test("finds the critical path, and ignores dependencies that are not steps", () => {
  const chain = longestChain([
    link("network", 12, "provider"),
    link("subnet", 12, "network"),
    link("nat", 12, "network"),
    link("vm", 30, "subnet"),
    link("install", 5, "vm", "nat"),
  ]);
  expect(chain.map(({ name }) => name)).toEqual(["network", "subnet", "vm", "install"]);
});

test("counts the wait for a host key, but not the part of it that another dependency covers", () => {
  const links = [link("vm", 30), link("nat", 34), link("member-0-install", 5, "vm", "nat")];
  const begun = new Map(Object.entries({ vm: 100, nat: 100, "member-0-install": 140 }));
  expect(longestChain(withHostKeyWaits(links, begun)).map(({ name, ms }) => [name, ms])).toEqual([
    ["nat", 34],
    ["member-0-host-key-wait", 6],
    ["member-0-install", 5],
  ]);
});
