import { UNKNOWN, type Value } from "../framework/index.ts";

// MessagePack as Terraform uses it for values: https://github.com/msgpack/msgpack/blob/master/spec.md
// An unknown value is an extension. This is not a library because every `npm ci` would have to download it.

/** Encodes a value. It always uses the widest form of a type, which every decoder accepts. */
export function pack(value: Value): Buffer {
  if (value === UNKNOWN) return Buffer.from([0xd4, 0, 0]);
  if (value === null || value === undefined) return Buffer.from([0xc0]);
  if (typeof value === "boolean") return Buffer.from([value ? 0xc3 : 0xc2]);
  if (typeof value === "number") return packNumber(value);
  if (typeof value === "string") return sized(0xdb, Buffer.byteLength(value), [Buffer.from(value)]);
  if (Array.isArray(value)) return sized(0xdd, value.length, value.map(pack));
  const entries = Object.entries(value);
  return sized(0xdf, entries.length, entries.flat().map(pack));
}

function packNumber(value: number): Buffer {
  const isInteger = Number.isInteger(value) && Math.abs(value) < 2 ** 63;
  const bytes = Buffer.alloc(9, isInteger ? 0xd3 : 0xcb);
  if (isInteger) bytes.writeBigInt64BE(BigInt(value), 1);
  else bytes.writeDoubleBE(value, 1);
  return bytes;
}

function sized(code: number, size: number, contents: readonly Buffer[]): Buffer {
  const head = Buffer.alloc(5, code);
  head.writeUInt32BE(size, 1);
  return Buffer.concat([head, ...contents]);
}

/** Decodes a value. Integers beyond 2^53 lose precision, as they do in Pulumi. */
export function unpack(buffer: Buffer): Value {
  let at = 0;
  const take = (length: number): Buffer => {
    at += length;
    return buffer.subarray(at - length, at);
  };
  const unsigned = (size: number): number =>
    size === 8 ? Number(take(8).readBigUInt64BE()) : take(size).readUIntBE(0, size);
  const signed = (size: number): number =>
    size === 8 ? Number(take(8).readBigInt64BE()) : take(size).readIntBE(0, size);
  const list = (length: number): Value => Array.from({ length }, next);
  const map = (length: number): Value => Object.fromEntries(Array.from({ length }, () => [next(), next()]));
  // An extension has a type, and then what is known about the unknown value.
  const extension = (length: number): Value => {
    take(1 + length);
    return UNKNOWN;
  };
  function next(): Value {
    const code = unsigned(1);
    if (code < 0x80) return code;
    if (code < 0x90) return map(code - 0x80);
    if (code < 0xa0) return list(code - 0x90);
    if (code < 0xc0) return take(code - 0xa0).toString();
    if (code === 0xc0) return null;
    if (code <= 0xc3) return code === 0xc3;
    if (code <= 0xc6) return take(unsigned(2 ** (code - 0xc4))).toString();
    if (code <= 0xc9) return extension(unsigned(2 ** (code - 0xc7)));
    if (code <= 0xcb) return code === 0xca ? take(4).readFloatBE() : take(8).readDoubleBE();
    if (code <= 0xcf) return unsigned(2 ** (code - 0xcc));
    if (code <= 0xd3) return signed(2 ** (code - 0xd0));
    if (code <= 0xd8) return extension(2 ** (code - 0xd4));
    if (code <= 0xdb) return take(unsigned(2 ** (code - 0xd9))).toString();
    if (code <= 0xdd) return list(unsigned(code === 0xdc ? 2 : 4));
    if (code <= 0xdf) return map(unsigned(code === 0xde ? 2 : 4));
    return code - 0x100;
  }
  return next();
}
