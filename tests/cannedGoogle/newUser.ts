// These are not in world.ts, which needs Jest, because the manual's examples use them too.

export const PROJECT = "my-dev-project";
export const YOU = "you@example.com";
export const INIT = `npx --no etcd-on-gce init --project ${PROJECT} --yes`;
