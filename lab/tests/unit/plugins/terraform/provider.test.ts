import { requireNoRouteOut } from "../../../../plugins/terraform/provider.ts";

const ZEROS = "0".repeat(32);
const ipv4 = (destination: string, mask: string) =>
  `Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\neth0\t${destination}\t00000000\t0001\t0\t0\t0\t${mask}\n`;
const ipv6Default = (device: string) =>
  `${ZEROS} 00 ${ZEROS} 00 ${ZEROS} ffffffff 00000001 00000000 00200200 ${device}\n`;
const LAB_SUBNET = ipv4("0000F00A", "00FFFFFF");

test("a provider may start in a network like the lab's", () => {
  expect(() => requireNoRouteOut(LAB_SUBNET, ipv6Default("lo"))).not.toThrow();
});

test.each([
  ["IPv4", ipv4("00000000", "00000000"), ""],
  ["IPv6", LAB_SUBNET, ipv6Default("eth0")],
])("a provider may not start with a default route for %s", (_, ipv4Routes, ipv6Routes) => {
  expect(() => requireNoRouteOut(ipv4Routes, ipv6Routes)).toThrow("default route");
});
