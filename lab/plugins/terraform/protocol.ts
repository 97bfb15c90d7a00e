import protobuf from "protobufjs";

/** The parts of Terraform's plugin protocol 5 that this plugin uses. The field numbers are those of tfplugin5.proto. */
const PROTOCOL = protobuf.parse(`
  syntax = "proto3";
  message Dynamic { bytes msgpack = 1; }
  message Diagnostic { int32 severity = 1; string summary = 2; string detail = 3; }
  message Step { oneof selector { string attribute = 1; string key = 2; int64 index = 3; } }
  message Path { repeated Step steps = 1; }

  message Attribute { string name = 1; string type = 2; bool required = 4; bool optional = 5; bool computed = 6; bool sensitive = 7; }
  message NestedBlock { string name = 1; Block block = 2; int32 nesting = 3; int32 maxItems = 5; }
  message Block { repeated Attribute attributes = 2; repeated NestedBlock blocks = 3; }
  message Schema { int32 version = 1; Block block = 2; }
  message RawState { string json = 1; }
  message Imported { Dynamic state = 2; string meta = 3; }

  message GetSchemaRequest {}
  message GetSchemaResponse { Schema provider = 1; map<string, bytes> resources = 2; map<string, bytes> lookUps = 3; repeated Diagnostic diagnostics = 4; }
  message ConfigureRequest { string terraformVersion = 1; Dynamic config = 2; }
  message ConfigureResponse { repeated Diagnostic diagnostics = 1; }
  message ValidateResourceTypeConfigRequest { string type = 1; Dynamic config = 2; }
  message ValidateResourceTypeConfigResponse { repeated Diagnostic diagnostics = 1; }
  message ValidateDataSourceConfigRequest { string type = 1; Dynamic config = 2; }
  message ValidateDataSourceConfigResponse { repeated Diagnostic diagnostics = 1; }
  message UpgradeResourceStateRequest { string type = 1; int64 version = 2; RawState rawState = 3; }
  message UpgradeResourceStateResponse { Dynamic state = 1; repeated Diagnostic diagnostics = 2; }
  message PlanResourceChangeRequest { string type = 1; Dynamic prior = 2; Dynamic state = 3; Dynamic config = 4; string meta = 5; }
  message PlanResourceChangeResponse { Dynamic state = 1; repeated Path replaces = 2; string meta = 3; repeated Diagnostic diagnostics = 4; }
  message ApplyResourceChangeRequest { string type = 1; Dynamic prior = 2; Dynamic state = 3; Dynamic config = 4; string meta = 5; }
  message ApplyResourceChangeResponse { Dynamic state = 1; string meta = 2; repeated Diagnostic diagnostics = 3; }
  message ReadResourceRequest { string type = 1; Dynamic state = 2; string meta = 3; }
  message ReadResourceResponse { Dynamic state = 1; repeated Diagnostic diagnostics = 2; string meta = 3; }
  message ImportResourceStateRequest { string type = 1; string id = 2; }
  message ImportResourceStateResponse { Imported imported = 1; repeated Diagnostic diagnostics = 2; }
  message ReadDataSourceRequest { string type = 1; Dynamic config = 2; }
  message ReadDataSourceResponse { Dynamic state = 1; repeated Diagnostic diagnostics = 2; }
`).root;

/** The provider's methods. Each has a request and a response in {@link PROTOCOL}. */
export type Method =
  | "GetSchema"
  | "Configure"
  | "ValidateResourceTypeConfig"
  | "ValidateDataSourceConfig"
  | "UpgradeResourceState"
  | "PlanResourceChange"
  | "ApplyResourceChange"
  | "ReadResource"
  | "ImportResourceState"
  | "ReadDataSource";

export interface Block {
  readonly attributes: readonly {
    readonly name: string;
    /** The type in JSON, such as `["list","string"]`. */
    readonly type: string;
    readonly required?: boolean;
    readonly optional?: boolean;
    readonly computed?: boolean;
    readonly sensitive?: boolean;
  }[];
  readonly blocks: readonly {
    readonly name: string;
    readonly block: Block;
    readonly nesting: number;
    readonly maxItems?: number;
  }[];
}

export interface Schema {
  readonly version?: number;
  readonly block: Block;
}

/** Any response. A field of the same name means the same in all of them. */
export interface Response {
  readonly state?: { readonly msgpack: Buffer };
  readonly meta?: string;
  readonly diagnostics?: readonly {
    readonly severity: number;
    readonly summary: string;
    readonly detail?: string;
  }[];
  readonly replaces?: readonly {
    readonly steps: readonly { attribute?: string; key?: string; index?: number }[];
  }[];
  readonly imported?: Response;
  readonly provider?: Schema;
  /** Encoded schemas. Google's provider has over a thousand, so only those in use are decoded. */
  readonly resources?: Readonly<Record<string, Buffer>>;
  readonly lookUps?: Readonly<Record<string, Buffer>>;
}

export function encodeMessage(name: string, message: object): Buffer {
  return Buffer.from(PROTOCOL.lookupType(name).encode(message).finish());
}

export function decodeMessage<T>(name: string, bytes: Buffer): T {
  const type = PROTOCOL.lookupType(name);
  return type.toObject(type.decode(bytes), { arrays: true, longs: Number }) as T;
}
