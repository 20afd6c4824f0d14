import { isUtf8 } from "node:buffer";
import { type DescField, type DescMessage, type Registry, ScalarType } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { ValueCounter, VALUES_PER_CONTAINER } from "@mqb/json";

/** The library's own limit. It does not count the contents of `Any`. */
const MAX_DEPTH = 100;
/** A message is held as a layout, as the library's object and as JSON at the same time. */
const VALUES_PER_MESSAGE = 2 * VALUES_PER_CONTAINER;
const KEY_FIELD = 1;
const VALUE_FIELD = 2;

/** The nested messages and map entries of a message, in wire order. */
export interface Layout {
  readonly parts: readonly Part[];
  /** For `Any`: the type of the packed message, to which `parts` belong. */
  readonly packed?: DescMessage;
}

export interface Part extends Layout {
  readonly field: DescField;
  /** The key of a map entry, as in JSON. */
  readonly key: string;
  /** The whole record, including its tag. */
  readonly bytes: Uint8Array;
}

export interface ScanOptions {
  readonly registry: Registry;
  onUnknownField(typeName: string, fieldNumber: number): void;
}

interface ScanState extends ScanOptions {
  readonly values: ValueCounter;
}

/**
 * Checks a binary message for everything that the library would change or omit silently when it parses it: it ignores
 * wire types, truncates integers, replaces invalid UTF-8 in proto2, and drops the unknown fields of map entries and
 * well-known types.
 *
 * @throws If a value does not match its field, or the message has more values than the heap can hold.
 */
export function scan(type: DescMessage, bytes: Uint8Array, options: ScanOptions): Layout {
  return scanMessage(type, bytes, { ...options, values: new ValueCounter() }, 0);
}

function scanMessage(type: DescMessage, bytes: Uint8Array, options: ScanState, depth: number): Layout {
  options.values.add(VALUES_PER_MESSAGE);
  if (depth > MAX_DEPTH) throw new Error(`the message is nested more than ${MAX_DEPTH} levels deep`);
  if (type.typeName === "google.protobuf.Any") return scanAny(type, bytes, options, depth);
  if (type.typeName === "google.protobuf.Value" && bytes.length === 0) throw new Error(`${type.typeName} has no kind`);
  const parts: Part[] = [];
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len; ) {
    const start = reader.pos;
    const [number, wireType] = reader.tag();
    const field = type.fields.find((one) => one.number === number);
    if (!field) {
      reader.skip(wireType, number);
      options.onUnknownField(type.typeName, number);
    } else if (field.fieldKind === "map") {
      expectWireType(field, wireType, WireType.LengthDelimited);
      const entry = scanEntry(field, reader.bytes(), options, depth);
      parts.push({ ...entry, field, bytes: bytes.subarray(start, reader.pos) });
    } else if (field.message) {
      const layout = scanMessage(field.message, readMessage(field, reader, wireType), options, depth + 1);
      parts.push({ ...layout, field, key: "", bytes: bytes.subarray(start, reader.pos) });
    } else if (field.fieldKind === "list" && wireType === WireType.LengthDelimited && isPackable(field)) {
      for (const items = new BinaryReader(reader.bytes()); items.pos < items.len; ) {
        scanValue(field, items, wireTypeOf(field.scalar ?? ScalarType.INT32), options);
      }
    } else scanValue(field, reader, wireType, options);
  }
  return { parts };
}

function scanAny(type: DescMessage, bytes: Uint8Array, options: ScanState, depth: number): Layout {
  let url = "";
  let value: Uint8Array = new Uint8Array(0);
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len; ) {
    const [number, wireType] = reader.tag();
    const field = type.fields.find((one) => one.number === number);
    if (!field) {
      reader.skip(wireType, number);
      options.onUnknownField(type.typeName, number);
    } else if (number === VALUE_FIELD) value = readMessage(field, reader, wireType);
    else url = readKey(field, ScalarType.STRING, reader, wireType);
  }
  if (url === "" && value.length > 0) throw new Error(`${type.typeName} has a value but no type`);
  const packed = packedType(url, options.registry);
  return packed ? { parts: scanMessage(packed, value, options, depth + 1).parts, packed } : { parts: [] };
}

/** Resolves the type URL of an `Any`. */
export function packedType(url: string, registry: Registry): DescMessage | undefined {
  return registry.getMessage(url.slice(url.lastIndexOf("/") + 1));
}

function scanEntry(field: DescField & { fieldKind: "map" }, bytes: Uint8Array, options: ScanState, depth: number) {
  options.values.add(VALUES_PER_CONTAINER);
  let key: string | undefined;
  let layout: Layout = { parts: [] };
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len; ) {
    const [number, wireType] = reader.tag();
    if (number === KEY_FIELD) key = readKey(field, field.mapKey, reader, wireType);
    else if (number !== VALUE_FIELD) {
      reader.skip(wireType, number);
      options.onUnknownField(`${field.parent.typeName}.${field.name}`, number);
    } else if (field.message)
      layout = scanMessage(field.message, readMessage(field, reader, wireType), options, depth + 1);
    else scanValue(field, reader, wireType, options);
  }
  return { ...layout, key: key ?? DEFAULT_KEYS[field.mapKey] ?? "0" };
}

const DEFAULT_KEYS: Partial<Record<ScalarType, string>> = { [ScalarType.STRING]: "", [ScalarType.BOOL]: "false" };

function readMessage(field: DescField, reader: BinaryReader, wireType: WireType): Uint8Array {
  const isGroup = "delimitedEncoding" in field && field.delimitedEncoding;
  expectWireType(field, wireType, isGroup ? WireType.StartGroup : WireType.LengthDelimited);
  if (!isGroup) return reader.bytes();
  const endTag = new BinaryWriter().tag(field.number, WireType.EndGroup).finish();
  return reader.skip(wireType, field.number).subarray(0, -endTag.length);
}

function scanValue(field: DescField, reader: BinaryReader, wireType: WireType, options: ScanState): void {
  options.values.add(1);
  const value = readScalar(field, field.scalar ?? ScalarType.INT32, reader, wireType);
  const { typeName } = field.parent;
  // JSON has only `null` for the values of this enum.
  const isClosed = field.enum && (!field.enum.open || field.enum.typeName === "google.protobuf.NullValue");
  if (isClosed && !field.enum.value[Number(value)]) options.onUnknownField(typeName, field.number);
  if (typeName === "google.protobuf.FieldMask" && /^$|,/.test(textOf(value))) {
    throw new Error(`a path in ${typeName} is empty or has a comma`);
  }
}

type Scalar = Uint8Array | string | bigint | number | boolean;

function readKey(field: DescField, scalar: ScalarType, reader: BinaryReader, wireType: WireType): string {
  return textOf(readScalar(field, scalar, reader, wireType));
}

function textOf(value: Scalar): string {
  return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value);
}

function readScalar(field: DescField, scalar: ScalarType, reader: BinaryReader, wireType: WireType): Scalar {
  expectWireType(field, wireType, wireTypeOf(scalar));
  const { method, bits } = SCALARS[scalar];
  const start = reader.pos;
  const value = reader[method]();
  if (scalar === ScalarType.STRING && !isUtf8(value as Uint8Array)) throw new Error(`${field} is not valid UTF-8`);
  if (bits !== undefined && (reader.pos - start) * 7 > bits) {
    reader.pos = start;
    const wide = BigInt(reader.int64());
    // A negative int32 is sign-extended to 64 bits.
    if (wide !== BigInt.asUintN(bits, wide) && wide !== BigInt(value as number)) {
      throw new Error(`${field} is out of range`);
    }
  }
  return value;
}

/** The reader of each type, and the width of the varints that it would truncate. */
const SCALARS: Record<ScalarType, { method: Lowercase<keyof typeof ScalarType>; wireType: WireType; bits?: number }> = {
  [ScalarType.DOUBLE]: { method: "double", wireType: WireType.Bit64 },
  [ScalarType.FIXED64]: { method: "fixed64", wireType: WireType.Bit64 },
  [ScalarType.SFIXED64]: { method: "sfixed64", wireType: WireType.Bit64 },
  [ScalarType.FLOAT]: { method: "float", wireType: WireType.Bit32 },
  [ScalarType.FIXED32]: { method: "fixed32", wireType: WireType.Bit32 },
  [ScalarType.SFIXED32]: { method: "sfixed32", wireType: WireType.Bit32 },
  [ScalarType.STRING]: { method: "bytes", wireType: WireType.LengthDelimited },
  [ScalarType.BYTES]: { method: "bytes", wireType: WireType.LengthDelimited },
  [ScalarType.INT64]: { method: "int64", wireType: WireType.Varint },
  [ScalarType.UINT64]: { method: "uint64", wireType: WireType.Varint },
  [ScalarType.SINT64]: { method: "sint64", wireType: WireType.Varint },
  [ScalarType.INT32]: { method: "int32", wireType: WireType.Varint, bits: 32 },
  [ScalarType.UINT32]: { method: "uint32", wireType: WireType.Varint, bits: 32 },
  [ScalarType.SINT32]: { method: "sint32", wireType: WireType.Varint, bits: 32 },
  [ScalarType.BOOL]: { method: "bool", wireType: WireType.Varint, bits: 1 },
};

function wireTypeOf(scalar: ScalarType): WireType {
  return SCALARS[scalar].wireType;
}

function isPackable(field: DescField): boolean {
  return wireTypeOf(field.scalar ?? ScalarType.INT32) !== WireType.LengthDelimited;
}

function expectWireType(field: DescField, actual: WireType, expected: WireType): void {
  if (actual !== expected) throw new Error(`${field} has the wire type ${actual} instead of ${expected}`);
}
