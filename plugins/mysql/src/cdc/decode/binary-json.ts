import { DecodeError } from "@mqb/cdc";
import { decimalBytes, writeDecimal } from "./number-text.ts";
import { Reader } from "./reader.ts";
import { DATE, NEWDECIMAL, VAR_STRING } from "./types.ts";

const [OBJECT, LARGE_OBJECT, ARRAY, LARGE_ARRAY, LITERAL] = [0, 1, 2, 3, 4];
const [INT16, UINT16, INT32, UINT32, INT64, UINT64, DOUBLE, STRING, OPAQUE] = [5, 6, 7, 8, 9, 10, 11, 12, 15];
const [TIMESTAMP, TIME, DATETIME] = [7, 11, 12];
const LITERALS = ["null", "true", "false"];

/** Converts MySQL's binary JSON to the text that the server prints. */
export function binaryJsonText(bytes: Buffer, from: number, to: number): string {
  // The implicit default of a NOT NULL column.
  if (from === to) return "null";
  return valueText(bytes[from]!, new Reader(bytes, from + 1, to));
}

function valueText(type: number, value: Reader): string {
  switch (type) {
    case OBJECT:
    case LARGE_OBJECT:
      return `{${members(value, type === OBJECT ? 2 : 4, true)}}`;
    case ARRAY:
    case LARGE_ARRAY:
      return `[${members(value, type === ARRAY ? 2 : 4, false)}]`;
    case LITERAL:
      return LITERALS[value.byte()] ?? malformed();
    case INT16:
      return String((value.int(2) << 16) >> 16);
    case UINT16:
      return String(value.int(2));
    case INT32:
      return String(value.int(4) | 0);
    case UINT32:
      return String(value.int(4));
    case INT64:
      return String(BigInt.asIntN(64, value.long()));
    case UINT64:
      return String(value.long());
    case DOUBLE:
      return realText(value.slice(8).readDoubleLE());
    case STRING:
      return JSON.stringify(readLengthPrefixed(value).toString());
    case OPAQUE:
      return opaqueText(value.byte(), readLengthPrefixed(value));
    default:
      return malformed();
  }
}

/** Layout: count, size, key offsets, then each value's offset, or the value itself if it fits in `width` bytes. */
function members(list: Reader, width: 2 | 4, hasKeys: boolean): string {
  const { bytes, at: start, end } = list;
  const at = (offset: number): Reader => (offset === 0 ? malformed() : new Reader(bytes, start + offset, end));
  const count = list.int(width);
  list.take(width);
  const entries: string[] = [];
  for (let i = 0; hasKeys && i < count; i++)
    entries.push(`${JSON.stringify(at(list.int(width)).slice(list.int(2)).toString())}: `);
  const widest = width === 2 ? UINT16 : UINT32;
  for (let i = 0; i < count; i++) {
    const type = list.byte();
    const offset = type >= LITERAL && type <= widest ? list.take(width) - start : list.int(width);
    entries[i] = (entries[i] ?? "") + valueText(type, at(offset));
  }
  return entries.join(", ");
}

/** Reads bytes after a varint length. */
function readLengthPrefixed(value: Reader): Buffer {
  for (let i = 0, size = 0; i < 5; i++) {
    const byte = value.byte();
    size += (byte & 0x7f) * 128 ** i;
    if (byte < 0x80) return value.slice(size);
  }
  return malformed();
}

function realText(value: number): string {
  const sign = value < 0 || Object.is(value, -0) ? "-" : "";
  const size = Math.abs(value);
  const [digits = "", power] = size.toExponential().split("e");
  const exponent = Number(power);
  const isInteger = Number.isInteger(size);
  if (exponent < -15 || (exponent >= 15 && isInteger)) return `${sign}${digits}e${exponent}`;
  if (exponent < 0) return `${sign}0.${"0".repeat(-exponent - 1)}${digits.replace(".", "")}`;
  return `${sign}${size}${isInteger ? ".0" : ""}`;
}

/** A value of an SQL type that JSON lacks. */
function opaqueText(type: number, bytes: Buffer): string {
  const value = new Reader(bytes, 0, bytes.length);
  switch (type) {
    case NEWDECIMAL: {
      const [precision, scale] = [value.byte(), value.byte()];
      const from = value.take(decimalBytes(precision, scale));
      const out = Buffer.allocUnsafe(precision + 3);
      return out.toString("latin1", 0, writeDecimal(bytes, from, precision, scale, out, 0));
    }
    case DATE:
    case TIME:
    case DATETIME:
    case TIMESTAMP:
      return `"${timeText(type, BigInt.asIntN(64, value.long()))}"`;
    case VAR_STRING:
      return JSON.stringify(bytes.toString());
    default:
      return JSON.stringify(`base64:type${type}:${bytes.toString("base64").replace(/.{76}(?=.)/g, "$&\n")}`);
  }
}

function timeText(type: number, packed: bigint): string {
  if (packed < 0n) return `-${timeText(type, -packed)}`;
  const digits = (value: bigint, width = 2): string => String(value).padStart(width, "0");
  const rest = `${digits((packed >> 30n) & 63n)}:${digits((packed >> 24n) & 63n)}.${digits(packed & 0xff_ffffn, 6)}`;
  if (type === TIME) return `${digits((packed >> 36n) & 1023n)}:${rest}`;
  const months = packed >> 46n;
  const day = `${digits(months / 13n, 4)}-${digits(months % 13n)}-${digits((packed >> 41n) & 31n)}`;
  return type === DATE ? day : `${day} ${digits((packed >> 36n) & 31n)}:${rest}`;
}

function malformed(): never {
  throw new DecodeError("unknown JSON value format");
}
