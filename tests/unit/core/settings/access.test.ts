import { problemsOf } from "./problemsOf.ts";

const RANGE = "write an IPv4 range such as 10.240.0.0/24, with zero host bits";
const WORLD = "use only the range that needs access, /8 or narrower";
const NO_RANGE = "write the ranges from which Pulumi or the bastion connects";
const EXTERNAL =
  'sshReach "external" connects to public addresses, but this is the IAP range; write the address of the machine that runs Pulumi';
const NO_IAP =
  'sshReach "iap", which is the default, connects from 35.235.240.0/20; add it, or set sshReach to the route that you use';
const INTERNAL = { sshReach: "internal" };

type Case = [raw: Record<string, string>, lines: string[]];

const BAD: Case[] = [
  ...["podCidr", "serviceCidr"].flatMap((name): Case[] => [
    ...["", "10.0.0.0", "172.16.0.1/24", "172.16.0.0/33", "fd00::/64"].map(
      (v): Case => [{ [name]: v }, [`${name}: got "${v}"; ${RANGE}`]],
    ),
    ...["0.0.0.0/0", "128.0.0.0/1"].map((v): Case => [{ [name]: v }, [`${name}: got "${v}"; ${WORLD}`]]),
  ]),
  ...["apiServerSourceRanges", "metricsSourceRanges", "sshSourceRanges"].flatMap((name): Case[] => [
    ...["", "203.0.113.5/24", "::/0"].map(
      (v): Case => [{ ...INTERNAL, [name]: JSON.stringify([v]) }, [`${name}: got "${v}"; ${RANGE}`]],
    ),
    ...["0.0.0.0/0", "0.0.0.0/1", "202.0.0.0/7"].map(
      (v): Case => [
        { ...INTERNAL, [name]: JSON.stringify(["203.0.113.0/24", v]) },
        [`${name}: got "${v}"; ${WORLD}`],
      ],
    ),
  ]),
  [{ sshSourceRanges: "[]" }, [`sshSourceRanges: got []; ${NO_RANGE}`]],
  ...["", "telnet"].map(
    (v): Case => [{ sshReach: v }, [`sshReach: got "${v}"; use internal, iap, external or bastion`]],
  ),
  [{ sshReach: "external" }, [`sshSourceRanges: got ["35.235.240.0/20"]; ${EXTERNAL}`]],
  ...["203.0.113.0/24", "35.235.240.0/21"].map(
    (v): Case => [{ sshSourceRanges: JSON.stringify([v]) }, [`sshSourceRanges: got ["${v}"]; ${NO_IAP}`]],
  ),
  ...["0", "-1", "201"].map(
    (v): Case => [{ sshDialErrorLimit: v }, [`sshDialErrorLimit: got ${v}; use 1 to 200`]],
  ),
  ...["true", "you@example.com"].map(
    (v): Case => [
      { osLoginServiceAccount: v },
      [
        `osLoginServiceAccount: got "${v}"; write the email of a service account, NAME@PROJECT.iam.gserviceaccount.com; a person's account cannot be used`,
      ],
    ],
  ),
];

test.each(BAD)("%j is refused", (raw, lines) => {
  expect(problemsOf(raw)).toEqual(lines);
});

test.each([
  { podCidr: "172.16.0.0/12" },
  { apiServerSourceRanges: '["11.0.0.0/8"]' },
  { apiServerSourceRanges: '["11.0.0.0/9","10.0.0.0/8","100.64.0.0/10","203.0.113.5/32"]' },
  { ...INTERNAL, sshSourceRanges: '["203.0.113.5/32"]' },
  { sshReach: "external", sshSourceRanges: '["203.0.113.0/24"]' },
  { sshReach: "iap" },
  { sshReach: "iap", sshSourceRanges: '["203.0.113.0/24","35.192.0.0/10"]' },
  { sshReach: "external", sshSourceRanges: '["35.235.240.0/20","203.0.113.0/24"]' },
  { sshDialErrorLimit: "1" },
  { sshDialErrorLimit: "200" },
  { osLoginServiceAccount: "serviceAccount:etcd-ssh@my-project.iam.gserviceaccount.com" },
])("%j is accepted", (raw) => {
  expect(problemsOf(raw as Record<string, string>)).toEqual([]);
});
