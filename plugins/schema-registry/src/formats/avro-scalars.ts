/** The types that contain no others. */
import { BACKSLASH, FieldKind, type JsonIndex, type JsonNumber, type JsonObject, plainNumber } from "@mqb/json";
import { describeError } from "@mqb/sdk";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { writeInteger } from "./avro-binary.ts";
import { bytes, type Conversion, decimal, floating, integer, temporal, UUID } from "./avro-conversions.ts";
import type { Decoding } from "./avro-decoding.ts";
import type { AvroType, Document } from "./avro-type.ts";

/** Returns a primitive or fixed type. An unknown or invalid logical type is ignored, as Avro requires. */
export function scalarType(type: string, attributes: JsonObject): AvroType | undefined {
  const logical = attributes.get("logicalType");
  const number = (name: string) => (attributes.get(name) as JsonNumber | undefined)?.toNumber?.();
  switch (type) {
    case "null":
      return NULL;
    case "boolean":
      return BOOLEAN;
    case "string":
      return STRING;
    case "float":
    case "double":
      return floatingType(type);
    case "int":
    case "long":
      return integerType(type, temporal(type, logical) ?? integer(type));
    case "bytes":
    case "fixed": {
      const size = type === "fixed" ? (number("size") ?? -1) : undefined;
      if (size !== undefined && (size < 0 || size !== (size | 0))) throw new Error("a fixed type has an invalid size");

      const [precision = 0, scale = 0] = [number("precision"), number("scale")];
      if (logical === "decimal" && precision > 0 && scale >= 0 && scale <= precision)
        return bytesType(decimal(precision, scale, size), size);
      return bytesType(logical === "uuid" && size === 16 ? UUID : bytes(size), size);
    }
    default:
      return undefined;
  }
}

export function enumType(name: string, symbols: readonly string[]): AvroType {
  const texts = symbols.map((symbol) => Buffer.from(JSON.stringify(symbol)));
  return {
    name,
    expected: `one of ${symbols.join(", ")}`,
    kinds: ["string"],
    decode(decoding) {
      const position = decoding.integer();
      const text = texts[position];
      if (text) decoding.out.put(text);
      else decoding.refuse(`an enum has no symbol ${position}`);
    },
    encode({ index }, node, out) {
      const position = index.kind(node) === FieldKind.string ? symbols.indexOf(index.string(node)) : -1;
      writeInteger(position, out);
      return position >= 0;
    },
  };
}

/** Appends a string with its length. Returns false if it has a lone surrogate, which UTF-8 cannot represent. */
export function writeText(text: string, out: GrowingBuffer): boolean {
  writeInteger(Buffer.byteLength(text), out);
  out.text(text);
  return text.isWellFormed();
}

const NULL: AvroType = {
  name: "null",
  expected: "null",
  kinds: ["null"],
  decode: ({ out }) => out.ascii("null"),
  encode: ({ index }, node) => index.kind(node) === FieldKind.null,
};

const BOOLEAN: AvroType = {
  name: "boolean",
  expected: "a boolean",
  kinds: ["boolean"],
  decode: (decoding) => decoding.out.ascii(decoding.byte() === 0 ? "false" : "true"),
  encode({ index }, node, out) {
    const kind = index.kind(node);
    out.byte(kind === FieldKind.true ? 1 : 0);
    return kind === FieldKind.true || kind === FieldKind.false;
  },
};

const STRING: AvroType = {
  name: "string",
  expected: "a string",
  kinds: ["string"],
  decode: (decoding) => decoding.copyString(),
  encode({ index }, node, out) {
    if (index.kind(node) !== FieldKind.string) return false;

    const start = index.start(node) + 1;
    const end = index.end(node) - 1;
    if (!index.isPlain(node) && hasEscape(index.bytes, start, end)) return writeText(index.string(node), out);

    writeInteger(end - start, out);
    out.copy(index.bytes, start, end);
    return true;
  },
};

function integerType(name: "int" | "long", conversion: Conversion<number | bigint>): AvroType {
  const isLong = name === "long";
  return {
    name,
    expected: conversion.expected,
    kinds: conversion.kinds,
    decode: (decoding) => writeJsonOf(conversion, isLong ? decoding.long() : decoding.integer(), decoding),
    encode(document, node, out) {
      const short = shortNumber(document.index, node);
      const isExact = isLong ? Number.isInteger(short) : short === (short | 0);
      const value = isExact ? short : convertedValue(conversion, document, node);
      if (value !== undefined) writeInteger(value, out);
      return value !== undefined;
    },
  };
}

function floatingType(name: "float" | "double"): AvroType {
  const conversion = floating(name);
  const isDouble = name === "double";
  const size = isDouble ? 8 : 4;
  return {
    name,
    expected: conversion.expected,
    kinds: conversion.kinds,
    decode(decoding) {
      const { bytes, at } = decoding;
      if (decoding.skip(size))
        writeJsonOf(conversion, isDouble ? bytes.readDoubleLE(at) : bytes.readFloatLE(at), decoding);
    },
    encode(document, node, out) {
      // The conversion decides about the sign of zero, and about an integer that a float may round.
      const short = shortNumber(document.index, node);
      const fits = Math.abs(short) > 0 && (isDouble || !Number.isInteger(short));
      const value = fits ? short : convertedValue(conversion, document, node);
      if (value === undefined) return false;

      const bytes = out.reserve(size);
      out.length = isDouble ? bytes.writeDoubleLE(value, out.length) : bytes.writeFloatLE(value, out.length);
      return true;
    },
  };
}

/** @param size That of a fixed type. */
function bytesType(conversion: Conversion<Buffer>, size: number | undefined): AvroType {
  const withLength = (lengthOf: (decoding: Decoding) => number, isLengthWritten: boolean): AvroType => ({
    name: "bytes",
    expected: conversion.expected,
    kinds: conversion.kinds,
    decode(decoding) {
      const length = lengthOf(decoding);
      const { bytes, at } = decoding;
      if (decoding.skip(length)) writeJsonOf(conversion, bytes.subarray(at, at + length), decoding);
    },
    encode(document, node, out) {
      const value = convertedValue(conversion, document, node);
      if (value === undefined) return false;

      if (isLengthWritten) writeInteger(value.length, out);
      out.put(value);
      return true;
    },
  });

  if (size !== undefined) return withLength(() => size, false);
  return {
    ...withLength((decoding) => decoding.integer(), true),
    bare: withLength(({ bytes }) => bytes.length, false),
  };
}

function writeJsonOf<T>(conversion: Conversion<T>, value: T, decoding: Decoding): void {
  try {
    decoding.out.ascii(conversion.toJson(value));
  } catch (error) {
    decoding.refuse(describeError(error));
  }
}

function convertedValue<T>(conversion: Conversion<T>, { index, isDefault }: Document, node: number): T | undefined {
  return index.kind(node) >= FieldKind.object ? undefined : conversion.fromJson(index.value(node), isDefault);
}

/** Returns a number of at most 15 characters without an exponent, and NaN for any other value. */
function shortNumber(index: JsonIndex, node: number): number {
  return plainNumber(index.bytes, index.start(node), index.end(node));
}

function hasEscape(json: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (json[at] === BACKSLASH) return true;
  return false;
}
