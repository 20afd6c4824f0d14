import { DecodeError, type RowColumn } from "@mqb/cdc";
import { MAX_EXPANSION, type ValueForm, writeReal, writeValue } from "../../values/write.ts";
import { binaryJsonText } from "./binary-json.ts";
import { type Charset, toUtf8 } from "./charset.ts";
import { decimalBytes, writeDecimal, writeDigits, writeInteger } from "./number-text.ts";
import { fractionBytes, writeDate, writeDateTime, writeTime, writeTimestamp } from "./time-text.ts";
import {
  BIT,
  BLOB,
  DATE,
  DATETIME2,
  DOUBLE,
  ENUM,
  FLOAT,
  GEOMETRY,
  INT24,
  JSON_TYPE,
  LONG,
  LONGLONG,
  NEWDATE,
  NEWDECIMAL,
  SET,
  SHORT,
  STRING,
  TIME2,
  TIMESTAMP2,
  TINY,
  VAR_STRING,
  VARCHAR,
  YEAR,
} from "./types.ts";

/** Determines the size of a value. */
export type ColumnLayout = Pick<Column, "type" | "meta">;

/** Describes how to convert a column's bytes to JSON. */
export interface Column extends RowColumn {
  readonly type: number;
  readonly meta: number;
  readonly isUnsigned: boolean;
  readonly charset: Charset;
  /** ENUM and SET labels in UTF-8. */
  readonly labels: readonly Buffer[];
  readonly form: ValueForm;
  /** A MariaDB type that is logged as BINARY. */
  readonly logicalType: "uuid" | "inet6" | "inet4" | undefined;
  /** The length of a BINARY column, whose trailing zeros are not logged. */
  readonly size: number;
}

const EMPTY = Buffer.alloc(0);
/** Holds the text of a number or time. The longest is that of a DECIMAL(65). */
const scratch = Buffer.alloc(80);
const MAX_SAFE_LONG = 999_999_999_999_999n;

/** The size of a value's length prefix, or 0. */
export function lengthBytes({ type, meta }: ColumnLayout): number {
  switch (type) {
    case VARCHAR:
    case VAR_STRING:
    case STRING:
      return meta < 256 ? 1 : 2;
    case BLOB:
    case JSON_TYPE:
    case GEOMETRY:
      return meta;
    default:
      return 0;
  }
}

/** The size of a value without a length prefix. */
export function fixedBytes({ type, meta }: ColumnLayout): number {
  switch (type) {
    case TINY:
    case YEAR:
      return 1;
    case SHORT:
      return 2;
    case INT24:
    case DATE:
    case NEWDATE:
      return 3;
    case LONG:
    case FLOAT:
      return 4;
    case LONGLONG:
    case DOUBLE:
      return 8;
    case TIMESTAMP2:
      return 4 + fractionBytes(meta);
    case DATETIME2:
      return 5 + fractionBytes(meta);
    case TIME2:
      return 3 + fractionBytes(meta);
    case NEWDECIMAL:
      return decimalBytes(meta >> 8, meta & 0xff);
    case BIT:
      return (meta + 7) >> 3;
    case ENUM:
    case SET:
      return meta;
    default:
      throw new DecodeError(`a column of the unknown type ${type}`);
  }
}

/** The maximum JSON size of a column in addition to its converted bytes. */
export function overheadOf({ label, labels, size }: Column): number {
  return label.length + 100 + 2 * size + labels.reduce((sum, one) => sum + MAX_EXPANSION * one.length + 1, 0);
}

/** Restores the value that the server would send for `bytes[from .. to)`, and writes its JSON. Returns the end offset. */
export function writeLogged(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  const { type, form, charset, logicalType } = column;
  if (type === FLOAT) return writeReal(form, bytes.readFloatLE(from), out, at);
  if (type === DOUBLE) return writeReal(form, bytes.readDoubleLE(from), out, at);
  const size = printFixed(column, bytes, from, to);
  if (size >= 0) return writeValue(form, scratch, 0, size, out, at);
  const isVerbatim = typeof charset === "string" && !logicalType && to - from >= column.size;
  if (isVerbatim && type !== ENUM && type !== SET && type !== JSON_TYPE)
    return writeValue(form, bytes, from, to, out, at);
  const text = printOther(column, bytes, from, to);
  return writeValue(form, text, 0, text.length, out, at);
}

/** Prints a number or time into `scratch`, and returns its length, or -1 for any other type. */
function printFixed({ type, meta, isUnsigned }: Column, bytes: Buffer, from: number, to: number): number {
  switch (type) {
    case TINY:
    case SHORT:
    case INT24:
    case LONG:
      return writeInteger(
        isUnsigned ? bytes.readUIntLE(from, to - from) : bytes.readIntLE(from, to - from),
        scratch,
        0,
      );
    case LONGLONG: {
      const value = isUnsigned ? bytes.readBigUInt64LE(from) : bytes.readBigInt64LE(from);
      const isSafe = value <= MAX_SAFE_LONG && value >= -MAX_SAFE_LONG;
      return isSafe ? writeInteger(Number(value), scratch, 0) : scratch.write(value.toString(), "latin1");
    }
    case YEAR:
      return writeDigits(bytes[from] === 0 ? 0 : 1900 + bytes[from]!, 4, scratch, 0);
    case NEWDECIMAL:
      return writeDecimal(bytes, from, meta >> 8, meta & 0xff, scratch, 0);
    case DATE:
    case NEWDATE:
      return writeDate(bytes, from, scratch, 0);
    case DATETIME2:
      return writeDateTime(bytes, from, meta, scratch, 0);
    case TIMESTAMP2:
      return writeTimestamp(bytes, from, meta, scratch, 0);
    case TIME2:
      return writeTime(bytes, from, meta, scratch, 0);
    default:
      return -1;
  }
}

function printOther(column: Column, bytes: Buffer, from: number, to: number): Buffer {
  const { type, name, labels, size, logicalType } = column;
  if (type === JSON_TYPE) return Buffer.from(binaryJsonText(bytes, from, to));
  if (type === SET)
    return Buffer.from(
      labels.filter((_, i) => from + (i >> 3) < to && bytes[from + (i >> 3)]! & (1 << (i & 7))).join(),
    );
  if (type === ENUM) {
    // Labels count from 1; 0 is the empty string that MySQL stores for an invalid value.
    const number = bytes.readUIntLE(from, to - from);
    const label = number === 0 ? EMPTY : labels[number - 1];
    if (!label) throw new DecodeError(`a value of ${name} without a name`);
    return label;
  }
  const logged = bytes.subarray(from, to);
  if (logicalType) return Buffer.from(formatLogicalType(logicalType, logged));
  return size > 0 ? Buffer.concat([logged], size) : toUtf8(column.charset, logged);
}

/** Formats the value like the server, after restoring its trailing zeros. */
function formatLogicalType(logicalType: NonNullable<Column["logicalType"]>, logged: Buffer): string {
  const bytes = Buffer.alloc(logicalType === "inet4" ? 4 : 16);
  logged.copy(bytes);
  if (logicalType === "inet4") return bytes.join(".");
  const hex = bytes.toString("hex");
  if (logicalType === "inet6") return inet6Text(bytes);
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}

/** Compresses the longest run of zeros, and prints an embedded IPv4 address in dotted form. */
function inet6Text(bytes: Buffer): string {
  const words = Array.from({ length: 8 }, (_, i) => bytes.readUInt16BE(2 * i));
  let [start, length] = [-1, 0];
  for (let i = 0; i < 8; i++) {
    let end = i;
    while (end < 8 && words[end] === 0) end++;
    if (end - i > length) [start, length] = [i, end - i];
    if (end > i) i = end;
  }
  const isIpv4 = start === 0 && (length === 6 || (length === 5 && words[5] === 0xffff));
  const groups: string[] = [];
  for (let i = 0; i < (isIpv4 ? 6 : 8); i++) groups.push(words[i]!.toString(16));
  if (isIpv4) groups.push(bytes.subarray(12).join("."));
  if (start < 0) return groups.join(":");
  const after = groups.slice(start + length);
  return `${groups.slice(0, start).join(":")}::${after.join(":")}`;
}
