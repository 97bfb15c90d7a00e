import { type FunctionHandler, type PropertyMap, plain } from "../framework/index.ts";
import { type Api, ApiError, prefix } from "./api.ts";
import type { Config } from "./config.ts";
import { fromRest, type JsonObject, type Props, unknownIn } from "./fields.ts";
import { explain, type Provider } from "./handler.ts";
import { FIELDS } from "./instanceFields.ts";
import { baseName, relativeLink } from "./links.ts";

type Asked = Readonly<Record<string, string>>;

/** A provider function that reads from the API. */
interface LookUp {
  /** The supported arguments. */
  readonly args: readonly string[];
  answer(provider: Provider, asked: Asked): Promise<Props>;
}

/** @throws Error with the official plugin's message if the resource does not exist. */
async function found(api: Api, id: string): Promise<JsonObject> {
  return api.get(id).catch((error: Error) => {
    throw error instanceof ApiError && error.status === 404 ? new Error(`${id} not found`) : error;
  });
}

/** Looks up a zonal resource by name. @param outputs the official plugin's outputs that this program reads */
function inZone(
  collection: string,
  outputs: (live: JsonObject, compute: Api) => Props | Promise<Props>,
): LookUp {
  return {
    args: ["name", "project", "zone"],
    async answer({ compute }, { project, zone, name }) {
      const id = `projects/${project}/zones/${zone}/${collection}/${name}`;
      const live = await found(compute, id);
      return { id, selfLink: live.selfLink as string, ...(await outputs(live, compute)) };
    },
  };
}

/** The properties that the look-up of a VM reads in the same way as its resource does. */
const INSTANCE_EXTRAS = Object.fromEntries(
  Object.entries(FIELDS).filter(([name]) =>
    ["metadata", "minCpuPlatform", "enableDisplay", "deletionProtection"].includes(name),
  ),
);

/** The official plugin reads the boot disk too. */
async function bootDiskOf({ disks }: JsonObject, compute: Api): Promise<Props> {
  const boot = (disks as JsonObject[]).find((disk) => disk.boot === true);
  const disk = await compute.find(relativeLink(boot?.source));
  return disk ? { size: Number(disk.sizeGb), image: String(disk.sourceImage ?? "") } : {};
}

/** Every lookup that this program makes. Add new ones here. */
const LOOK_UPS: Readonly<Record<string, LookUp>> = {
  "compute/getInstance": inZone(
    "instances",
    async ({ status, machineType, labels, id, networkInterfaces, ...vm }, compute) => ({
      currentStatus: status as string,
      machineType: baseName(machineType),
      labels: (labels ?? {}) as Props,
      serviceAccounts: (vm.serviceAccounts ?? []) as Props[],
      shieldedInstanceConfigs: vm.shieldedInstanceConfig ? [vm.shieldedInstanceConfig as Props] : [],
      ...fromRest(INSTANCE_EXTRAS, vm),
      bootDisks: [{ initializeParams: [await bootDiskOf(vm, compute)] }],
      instanceId: id as string,
      networkInterfaces: (networkInterfaces as JsonObject[]).map(
        ({ network, subnetwork, accessConfigs = [] }) => ({
          network: network as string,
          subnetwork: subnetwork as string,
          accessConfigs: (accessConfigs as JsonObject[]).map(({ natIP }) => ({ natIp: natIP as string })),
        }),
      ),
    }),
  ),
  "compute/getDisk": inZone(
    "disks",
    ({ type, sizeGb, labels = {}, diskEncryptionKey: key, creationTimestamp, sourceSnapshot = "" }) => ({
      snapshot: sourceSnapshot as string,
      creationTimestamp: String(creationTimestamp),
      labels: labels as Props,
      type: baseName(type),
      size: Number(sizeGb),
      diskEncryptionKeys: key ? [{ kmsKeySelfLink: (key as Props).kmsKeyName }] : [],
    }),
  ),
  "compute/getInstanceSerialPort": {
    args: ["instance", "port", "project", "zone"],
    async answer({ compute }, { project, zone, instance, port }) {
      const path = `projects/${project}/zones/${zone}/instances/${instance}/serialPort`;
      const { selfLink, contents } = await compute.get(path, { port: String(port) });
      return { id: selfLink, contents } as Props;
    },
  },
  "compute/getNetwork": {
    args: ["name", "project"],
    async answer({ compute }, { project, name }) {
      const id = `projects/${project}/global/networks/${name}`;
      const { selfLink, description = "" } = await found(compute, id);
      return { id, selfLink, description } as Props;
    },
  },
  "compute/getSubnetwork": {
    args: ["selfLink", "name", "project", "region"],
    async answer({ compute }, { selfLink, name, project, region }) {
      // The official plugin picks the project, region and name by their positions in a full URL.
      if (selfLink && !/^https:\/\/[^/]+(\/[^/]+){8}/.test(selfLink))
        throw new Error(`value ${selfLink} was not a self link`);
      const id = selfLink
        ? relativeLink(selfLink)
        : `projects/${project}/regions/${region}/subnetworks/${name}`;
      const live = await found(compute, id);
      return { id, name: live.name, ipCidrRange: live.ipCidrRange } as Props;
    },
  },
  "compute/getImage": {
    args: ["name", "family", "filter", "mostRecent", "project"],
    async answer({ compute }, { project, name, family, filter = "", mostRecent }) {
      const images = `projects/${project}/global/images`;
      const get = (path: string) => compute.get(path).catch(prefix("error retrieving image information"));
      const newest = async () => {
        const { items = [] } = await compute
          .get(images, { filter })
          .catch(prefix("error retrieving list of images"));
        return theOne(items as JsonObject[], Boolean(mostRecent));
      };
      const image = name
        ? await get(`${images}/${name}`)
        : family
          ? await get(`${images}/family/${family}`)
          : await newest();
      const { diskSizeGb, archiveSizeBytes, id, selfLink, status } = image;
      return {
        ...({ selfLink, status, imageId: id } as Props),
        ...{ name: image.name as string, family: (image.family ?? "") as string },
        id: `${images}/${String(image.name)}`,
        diskSizeGb: Number(diskSizeGb),
        archiveSizeBytes: Number(archiveSizeBytes),
      };
    },
  },
  "compute/getMachineTypes": {
    args: ["filter", "project", "zone"],
    async answer({ compute }, { project, zone, filter = "" }) {
      const path = `projects/${project}/zones/${zone}/machineTypes`;
      const { items = [] } = await compute
        .get(path, filter ? { filter } : {})
        .catch(prefix("Error retrieving machine types"));
      const types = (items as JsonObject[]).map(({ name, guestCpus, memoryMb, selfLink }) => ({
        name,
        guestCpus,
        memoryMb,
        selfLink,
      }));
      return { id: `${path}/filters/${filter}`, machineTypes: types as Props[] };
    },
  },
  "compute/getZones": {
    args: ["project", "region"],
    async answer({ compute, config }, { project, region = config.region }) {
      const { items = [] } = await compute.get(`projects/${project}/zones`);
      const zones = (items as JsonObject[]).filter((zone) => baseName(zone.region) === region);
      return {
        id: `projects/${project}/regions/${region}`,
        names: zones.map(({ name }) => String(name)).sort(),
      };
    },
  },
  "organizations/getClientConfig": {
    args: [],
    answer: async ({ config }) => ({ accessToken: config.accessToken, project: config.project }),
  },
  "serviceaccount/getAccount": {
    args: ["accountId", "project"],
    async answer({ iam }, { accountId = "", project }) {
      const wanted = accountId.includes("@") ? accountId : `${accountId}@${project}.iam.gserviceaccount.com`;
      const id = wanted.startsWith("projects/") ? wanted : `projects/-/serviceAccounts/${wanted}`;
      const live = await found(iam, id);
      const { name, email, uniqueId, displayName = "", disabled = false } = live;
      return {
        id: name,
        name,
        email,
        uniqueId,
        displayName,
        disabled,
        accountId: String(email).split("@")[0],
      } as Props;
    },
  },
};

/** Creates the handlers for the lookups. */
export function lookUps(provider: () => Provider): FunctionHandler[] {
  return Object.entries(LOOK_UPS).map(([name, { args, answer }]) => {
    const token = `gcp:${name}:${baseName(name)}`;
    return {
      token,
      async invoke(given) {
        const asked = plain<Props>(given);
        const [unknown] = unknownIn(Object.fromEntries(args.map((arg) => [arg, {}])), asked);
        if (unknown)
          throw new Error(
            `the lab does not support ${unknown} of ${token}; add it to lab/plugins/gcp/lookUps.ts`,
          );
        const places = { ...placesOf(provider().config), ...(asked as Asked) };
        const result = await answer(provider(), places).catch((error: unknown) => {
          throw new Error(`invoking ${token}: ${explain(error)}`);
        });
        const place = args.includes("zone") ? { project: places.project, zone: places.zone } : {};
        return { ...asked, ...place, ...result } as PropertyMap;
      },
    };
  });
}

function placesOf({ project, zone = "" }: Config): Asked {
  return { project, zone };
}

function theOne(images: readonly JsonObject[], mostRecent: boolean): JsonObject {
  const time = ({ creationTimestamp }: JsonObject) => Date.parse(String(creationTimestamp));
  const [newest] = images.toSorted((a, b) => time(b) - time(a));
  if (newest && (images.length === 1 || mostRecent)) return newest;
  throw new Error(
    "your filter has returned more than one image or no image. Please refine your filter to return exactly one image",
  );
}
