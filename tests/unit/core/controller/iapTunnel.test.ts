import { tunnelPort, tunnelProblem } from "../../../../core/controller/iapTunnel.ts";

const VM = { name: "controller-1", zone: "us-west1-b", project: "p-1" };

test("a stack's ports are the same in every release, because a change would rerun every phase", () => {
  expect([0, 6].map((slot) => tunnelPort("organization/etcd-on-gce/dev", slot))).toEqual([23_336, 23_342]);
});

test("stacks get different ports, all below the ephemeral range", () => {
  const ports = ["dev", "prod", "a", "b"].flatMap((stack) =>
    [0, 1, 7].map((slot) => tunnelPort(stack, slot)),
  );
  expect(new Set(ports).size).toBe(ports.length);
  for (const port of ports) expect(port).toBeLessThan(32_768);
});

test.each([
  ["spawn gcloud ENOENT", "install gcloud"],
  ["ERROR: no account\nPlease run:\n  $ gcloud auth login", "run `gcloud auth login`"],
  ["ERROR: Reauthentication failed.", "run `gcloud auth login`"],
  ["ERROR: SERVICE_DISABLED", "run `gcloud services enable iap.googleapis.com --project=p-1`"],
  ["ERROR: [4033: 'not authorized'].", "--role=roles/iap.tunnelResourceAccessor"],
  ["ERROR: [Handshake status 403]", "--role=roles/iap.tunnelResourceAccessor"],
  [
    "ERROR: [4047: 'Failed to lookup instance'].",
    "gcloud compute instances describe controller-1 --zone=us-west1-b",
  ],
  ["ERROR: [4003: 'failed to connect to backend'].", "does a firewall rule block 35.235.240.0/20?"],
  ["", "can this machine reach tunnel.cloudproxy.app? (gcloud printed no error)"],
])("%s: %s", (said, fix) => {
  expect(tunnelProblem(`WARNING: x\n${said}\nTraceback`, VM)).toContain(fix);
});
