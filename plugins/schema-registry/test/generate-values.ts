import { integer, pick, type Random } from "@mqb/testkit";

/** Strings that resemble other values or tags, or that JavaScript treats specially as keys. */
const TEXTS = ["", "0", "2", "10", "-1", "NaN", "AAAA", "long", "map", "__proto__", "2024-01-31", '\ufeffë🙂\0"\\\n'];
const FLOATS = [0, -0, 2, 0.1, 2 ** 53, 2 ** 60, 1e20, 1e21, 5e-324, 1e-45, Number.NaN, Infinity, -Infinity];

export function times<T>(random: Random, max: number, create: () => T): T[] {
  return Array.from({ length: integer(random, 0, max) }, create);
}

export function concat(...parts: (Buffer | Buffer[])[]): Buffer {
  return Buffer.concat(parts.flat());
}

export function varint(value: bigint | number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

export function zigzag(value: bigint | number): Buffer {
  return varint((BigInt(value) << 1n) ^ (BigInt(value) >> 63n));
}

export function sized(bytes: Buffer, length = varint): Buffer {
  return concat(length(bytes.length), bytes);
}

export function bytesOf(random: Random, length = integer(random, 0, 4)): Buffer {
  return Buffer.from(Array.from({ length }, () => integer(random, 0, 255)));
}

export function textOf(random: Random): Buffer {
  return Buffer.from(pick(random, TEXTS));
}

/** A signed integer of any magnitude, often at a limit. */
export function integerOf(random: Random, bits: number): bigint {
  const limit = 1n << BigInt(bits - 1);
  if (random() < 0.3) return pick(random, [0n, -1n, 1n, -128n, -limit, limit - 1n]);
  return BigInt.asIntN(integer(random, 1, bits), bytesOf(random, 8).readBigInt64LE());
}

/** A little-endian float or double. The only NaN is the usual one. */
export function floatOf(random: Random, size: 4 | 8, finiteOnly = false): Buffer {
  const bytes = bytesOf(random, size);
  const arbitrary = size === 4 ? bytes.readFloatLE() : bytes.readDoubleLE();
  let value = random() < 0.5 && !Number.isNaN(arbitrary) ? arbitrary : pick(random, FLOATS);
  if (finiteOnly && !Number.isFinite(value)) value = 1;
  if (size === 4) bytes.writeFloatLE(value);
  else bytes.writeDoubleLE(value);
  return bytes;
}

/** Replaces, removes or inserts one byte. */
export function mutate(random: Random, bytes: Buffer): Buffer {
  const at = integer(random, 0, bytes.length);
  return concat(
    bytes.subarray(0, at),
    bytesOf(random, integer(random, 0, 1)),
    bytes.subarray(at + integer(random, 0, 1)),
  );
}
