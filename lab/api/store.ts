import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { kindOf } from "./errors.ts";
import type { Target } from "./kind.ts";
import { baseName, selfLink } from "./paths.ts";

/** A JSON object of the API. */
export type Resource = { [field: string]: unknown };

/** Drops unset fields. Google's APIs treat an empty list as unset. */
export function withoutUnset(body: Resource): Resource {
  const isUnset = (value: unknown) => value === undefined || (Array.isArray(value) && value.length === 0);
  return Object.fromEntries(Object.entries(body).filter(([, value]) => !isUnset(value)));
}

/** Adds the fields that every resource has. */
export function newResource(rest: Resource, { project, scope, path }: Target, store: Store): Resource {
  const [kind = "", place] = scope.split("/");
  return {
    kind: `compute#${kindOf(path)}`,
    id: store.nextId(),
    creationTimestamp: new Date().toISOString(),
    name: baseName(path),
    selfLink: selfLink(path),
    ...rest,
    ...(place ? { [kind.slice(0, -1)]: selfLink(`projects/${project}/${scope}`) } : {}),
  };
}

interface State {
  lastId: number;
  readonly resources: { [path: string]: Resource };
}

/**
 * The API's resources, keyed by path (`projects/p/zones/z/disks/d`). Every change is synced to disk before the request
 * is answered, so an API that is killed loses nothing that it has acknowledged.
 */
export class Store {
  private readonly file: string;
  private readonly state: State;

  constructor(file: string) {
    this.file = file;
    mkdirSync(dirname(file), { recursive: true });
    this.state = existsSync(file)
      ? (JSON.parse(readFileSync(file, "utf8")) as State)
      : { lastId: 1_000_000_000_000, resources: {} };
  }

  get(path: string): Resource | undefined {
    const found = this.state.resources[path];
    return found === undefined ? undefined : structuredClone(found);
  }

  /** Resources whose path starts with `prefix`, in order of creation. */
  list(prefix: string): { path: string; resource: Resource }[] {
    return Object.entries(this.state.resources)
      .filter(([path]) => path.startsWith(prefix))
      .map(([path, resource]) => ({ path, resource: structuredClone(resource) }));
  }

  find(holds: (resource: Readonly<Resource>) => boolean): Resource | undefined {
    return structuredClone(Object.values(this.state.resources).find(holds));
  }

  put(path: string, resource: Resource): void {
    this.state.resources[path] = structuredClone(resource);
    this.save();
  }

  remove(path: string): void {
    delete this.state.resources[path];
    this.save();
  }

  /** Returns a new ID: a string of 19 digits, as on GCE. */
  nextId(): string {
    this.state.lastId += 1;
    return `${this.state.lastId}${String(Date.now()).slice(-6)}`;
  }

  private save(): void {
    const next = `${this.file}.new`;
    const fd = openSync(next, "w", 0o600);
    try {
      writeSync(fd, JSON.stringify(this.state));
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
    renameSync(next, this.file);
  }
}
