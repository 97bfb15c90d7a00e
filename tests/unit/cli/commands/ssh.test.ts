import { etcdctl } from "../../../../cli/commands/etcdctl.ts";
import { ssh } from "../../../../cli/commands/ssh.ts";
import { etcdctlCommand } from "../../../../cli/ssh/etcdctl.ts";

const FLAGS =
  "--endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/ca.pem --cert=/etc/etcd/kubernetes.pem --key=/etc/etcd/kubernetes-key.pem";

test("flags after the controller's name belong to the remote command", () => {
  expect(ssh.parse(["controller-0"])).toEqual([{}, ["controller-0", []]]);
  expect(ssh.parse(["--stack", "dev", "--inside", "controller-2", "ls", "-l", "--stack", "x"])).toEqual([
    { stack: "dev", inside: true },
    ["controller-2", ["ls", "-l", "--stack", "x"]],
  ]);
});

test("etcdctl's arguments are quoted for the remote shell", () => {
  const [options, [words]] = etcdctl.parse(["-s", "dev", "--on=controller-1", "put", "a b", "-w=json"]);
  expect(options).toEqual({ stack: "dev", on: "controller-1" });
  expect(etcdctlCommand(words)).toBe(
    `sudo env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin etcdctl ${FLAGS} put 'a b' -w=json`,
  );
});

test("-s=dev names a stack, as it does for Pulumi", () => {
  expect(ssh.parse(["-s=dev", "controller-0"])[0].stack).toBe("dev");
});

test("etcdctl's own flags may come before its command", () => {
  const [options, [words]] = etcdctl.parse(["--on", "controller-1", "-w", "json", "member", "list"]);
  expect([options.on, words]).toEqual(["controller-1", ["-w", "json", "member", "list"]]);
});

test("everything after etcdctl's first word belongs to etcdctl", () => {
  expect(etcdctl.parse(["put", "--help", "--", "-s"])[1]).toEqual([["put", "--help", "--", "-s"]]);
});
