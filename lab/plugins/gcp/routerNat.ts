import type { Api } from "./api.ts";
import { placeOf } from "./compute.ts";
import { type Fields, fromRest, type JsonObject, link, toRest } from "./fields.ts";
import type { Kind } from "./kind.ts";
import { baseName } from "./links.ts";

const FIELDS: Fields = {
  name: {},
  project: { rest: false, computed: true },
  region: { rest: false, computed: true },
  router: { rest: false },
  natIpAllocateOption: {},
  sourceSubnetworkIpRangesToNat: {},
  subnetworks: {
    fields: {
      name: link("regions/{region}/subnetworks"),
      sourceIpRangesToNats: { rest: "sourceIpRangesToNat" },
    },
  },
};

/** The values that the official plugin sends for all other fields. */
const ALWAYS: JsonObject = {
  drainNatIps: [],
  icmpIdleTimeoutSec: 30,
  initialNatIps: [],
  nat64Subnetworks: [],
  natIps: [],
  rules: [],
  subnetworks: [],
  tcpEstablishedIdleTimeoutSec: 1200,
  tcpTimeWaitTimeoutSec: 120,
  tcpTransitoryIdleTimeoutSec: 30,
  type: "PUBLIC",
  udpIdleTimeoutSec: 30,
};

/** Parses an ID of the form `PROJECT/REGION/ROUTER/NAME`. */
function parse(id: string): { router: string; name: string } {
  const [project, region, router, name = ""] = id.split("/");
  return { router: `projects/${project}/regions/${region}/routers/${router}`, name };
}

/** Updates this NAT by rewriting its router's whole list of NATs. */
async function edit(compute: Api, id: string, nat?: JsonObject): Promise<void> {
  const { router, name } = parse(id);
  const live = nat ? await compute.get(router) : await compute.find(router);
  if (!live) return;
  const { nats = [] } = live as { nats?: JsonObject[] };
  const others = nats.filter((one) => one.name !== name);
  const body = { nats: nat ? [...others, nat] : others };
  await compute.change({
    method: "PATCH",
    path: router,
    body,
    refused: "Error updating RouterNat",
    activity: "RouterNat",
  });
}

/** A NAT gateway. In the API, it is part of its router. */
export const routerNat: Kind = {
  label: "RouterNat",
  id: "{project}/{region}/{router}/{name}",
  fields: FIELDS,
  replaces: /^(name|project|region|router)/,
  operations: {
    async create({ compute }, id, wanted, made) {
      await edit(compute, id, { ...ALWAYS, ...toRest(FIELDS, wanted, placeOf(wanted)) });
      made();
    },
    async read({ compute }, id, known) {
      const { router, name } = parse(id);
      const { nats = [] } = ((await compute.find(router)) ?? {}) as { nats?: JsonObject[] };
      const live = nats.find((nat) => nat.name === name);
      const [project, region] = id.split("/");
      return live && { router: baseName(router), ...known, ...fromRest(FIELDS, live), project, region };
    },
    update: ({ compute }, { id, wanted }) =>
      edit(compute, id, { ...ALWAYS, ...toRest(FIELDS, wanted, placeOf(wanted)) }),
    delete: ({ compute }, id) => edit(compute, id),
  },
};
