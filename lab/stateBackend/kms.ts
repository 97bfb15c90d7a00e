import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { type handleUnaryCall, Server, status } from "@grpc/grpc-js";
import protobuf from "google-protobuf";
import { DECRYPT, ENCRYPT, isAllowed } from "./logins.ts";

const SERVICE = "/google.cloud.kms.v1.KeyManagementService";
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const ROOT_KEY = randomBytes(32);

/** The field numbers in google/cloud/kms/v1/service.proto. Both requests have the key's name and then the data. */
const FIELDS = { requestName: 1, requestData: 2, responseCiphertext: 2, responsePlaintext: 1 } as const;

interface KmsRequest {
  readonly name: string;
  readonly data: Buffer;
}

/** Cloud KMS's `Encrypt` and `Decrypt`, for these keys. Each key decrypts only what it has encrypted. */
export function createKms(keys: readonly string[]): Server {
  const server = new Server();
  const methods = [
    ["Encrypt", ENCRYPT, encrypt, FIELDS.responseCiphertext],
    ["Decrypt", DECRYPT, decrypt, FIELDS.responsePlaintext],
  ] as const;
  for (const [method, permission, apply, field] of methods) {
    const handle: handleUnaryCall<KmsRequest, Buffer> = ({ request: { name, data }, metadata }, answer) => {
      if (!isAllowed(String(metadata.get("authorization")[0]), permission))
        return answer({
          code: status.PERMISSION_DENIED,
          details: `Permission '${permission}' denied on resource '${name}'`,
        });
      if (!keys.includes(name))
        return answer({ code: status.NOT_FOUND, details: `CryptoKey ${name} not found.` });
      try {
        answer(null, apply(createHmac("sha256", ROOT_KEY).update(name).digest(), data));
      } catch {
        answer({ code: status.INVALID_ARGUMENT, details: "Decryption failed: the ciphertext is invalid." });
      }
    };
    server.register(
      `${SERVICE}/${method}`,
      handle,
      (data: Buffer) => writeResponse(field, data),
      readRequest,
      "unary",
    );
  }
  return server;
}

function encrypt(key: Buffer, plaintext: Buffer): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  return Buffer.concat([nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
}

function decrypt(key: Buffer, ciphertext: Buffer): Buffer {
  const decipher = createDecipheriv("aes-256-gcm", key, ciphertext.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(ciphertext.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(ciphertext.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
}

function readRequest(bytes: Buffer): KmsRequest {
  const request = { name: "", data: Buffer.alloc(0) };
  const reader = new protobuf.BinaryReader(new Uint8Array(bytes));
  while (reader.nextField()) {
    if (reader.getFieldNumber() === FIELDS.requestName) request.name = reader.readString();
    else if (reader.getFieldNumber() === FIELDS.requestData) request.data = Buffer.from(reader.readBytes());
    else reader.skipField();
  }
  return request;
}

function writeResponse(field: number, data: Buffer): Buffer {
  const writer = new protobuf.BinaryWriter();
  writer.writeBytes(field, new Uint8Array(data));
  return Buffer.from(writer.getResultBuffer());
}
