/** An error in the format of Google's APIs. */
export class ApiError extends Error {
  /** HTTP status. */
  readonly code: number;
  /** Google's reason code, such as `notFound`. */
  readonly reason: string;
  /** Optional fields: IAM's `status` and `details`, and further messages with the same reason. */
  private readonly more: { readonly others?: readonly string[]; readonly [field: string]: unknown };

  constructor(
    code: number,
    reason: string,
    message: string,
    more: { readonly others?: readonly string[]; readonly [field: string]: unknown } = {},
  ) {
    super(message);
    this.code = code;
    this.reason = reason;
    this.more = more;
  }

  body(): unknown {
    const { code, message, reason } = this;
    const { others = [], ...more } = this.more;
    const errors = [message, ...others].map((text) => ({ message: text, domain: "global", reason }));
    return { error: { code, message, errors, ...more } };
  }
}

export function notImplemented(what: string): ApiError {
  return new ApiError(501, "notImplemented", `the lab does not implement ${what}`);
}

export function notFound(path: string): ApiError {
  return new ApiError(404, "notFound", `The resource '${path}' was not found`);
}

export function alreadyExists(path: string): ApiError {
  return new ApiError(409, "alreadyExists", `The resource '${path}' already exists`);
}

export function invalid(field: string, value: unknown, why: string): ApiError {
  return new ApiError(400, "invalid", `Invalid value for field '${field}': '${String(value)}'. ${why}`);
}

export function required(field: string): ApiError {
  return new ApiError(400, "required", `Required field '${field}' not specified`);
}

/** `projects/p/zones/z/disks/d` is a `disk`. */
export function kindOf(path: string): string {
  return (path.split("/").at(-2) ?? "").replace(/(?<=s)es$|s$/, "");
}

/** @throws 400 if another resource uses this one. */
export function requireUnused(path: string, users: unknown): void {
  const [user] = (users ?? []) as string[];
  if (!user) return;
  const by = user.replace(/^.*(?=projects\/)/, "");
  const message = `The ${kindOf(path)} resource '${path}' is already being used by '${by}'`;
  throw new ApiError(400, "resourceInUseByAnotherResource", message);
}
