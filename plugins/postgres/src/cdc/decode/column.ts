import { DecodeError, labelOf, type RowColumn } from "@mqb/cdc";
import { writeEscaped } from "@mqb/sql";
import type { UserType } from "../../user-types.ts";

/** How a value's text is converted to JSON. */
export const KIND = { text: 0, int: 1, float: 2, bool: 3, json: 4, bytes: 5, numeric: 6, array: 7 } as const;
export type ValueKind = (typeof KIND)[keyof typeof KIND];

export interface Column extends RowColumn {
  readonly kind: ValueKind;
  /** The kind of an array's elements. */
  readonly element: ValueKind;
  /** The array delimiter: a comma, or a semicolon for `box`. */
  readonly delimiter: number;
}

/** The OIDs of built-in types are stable. */
const SCALARS: ReadonlyMap<number, ValueKind> = new Map<number, ValueKind>([
  [16, KIND.bool],
  [17, KIND.bytes],
  [20, KIND.int],
  [21, KIND.int],
  [23, KIND.int],
  [114, KIND.json],
  [3802, KIND.json],
  [700, KIND.float],
  [701, KIND.float],
]);

const ARRAYS =
  "143 199 210 270 271 272 273 629 651 719 775 791 1000 1001 1002 1003 1005 1006 1007 1008 1009 1010 1011 1012 1013 1014 1015 1016 1017 1018 1019 1020 1021 1022 1027 1028 1034 1040 1041 1115 1182 1183 1185 1187 1231 1263 1270 1561 1563 2201 2207 2208 2209 2210 2211 2949 2951 3221 3643 3644 3645 3735 3770 3807 3905 3907 3909 3911 3913 3927 4073 4090 4097 4192 5039 6150 6151 6152 6153 6155 6157";

const ELEMENTS: ReadonlyMap<number, ValueKind> = new Map<number, ValueKind>([
  ...ARRAYS.split(" ").map((oid): [number, ValueKind] => [Number(oid), KIND.text]),
  [1000, KIND.bool],
  [1005, KIND.int],
  [1007, KIND.int],
  [1016, KIND.int],
  [199, KIND.json],
  [3807, KIND.json],
  [1021, KIND.float],
  [1022, KIND.float],
  [1231, KIND.numeric],
]);

const BOX_ARRAY = 1020;
const NUMERIC = 1700;
const [COMMA, SEMICOLON, QUOTE, BACKSLASH, MINUS, DOT] = [44, 59, 34, 92, 45, 46];

/** @param user The structure of a type that is not built in. */
export function columnOf(name: string, type: number, isKey: boolean, user?: UserType): Column {
  const form = formOf(type, user);
  return { name, ...form, isKey, isJsonText: form.kind === KIND.json, label: labelOf(name) };
}

function formOf(type: number, user: UserType | undefined): Pick<Column, "kind" | "element" | "delimiter"> {
  if (user?.kind === "array") {
    const element = user.element === NUMERIC ? KIND.numeric : (SCALARS.get(user.element) ?? KIND.text);
    return { kind: KIND.array, element, delimiter: user.delimiter.charCodeAt(0) };
  }
  if (user?.kind === "json") return { kind: KIND.json, element: KIND.text, delimiter: COMMA };
  const element = ELEMENTS.get(type);
  return {
    kind: element === undefined ? (SCALARS.get(type) ?? KIND.text) : KIND.array,
    element: element ?? KIND.text,
    delimiter: type === BOX_ARRAY ? SEMICOLON : COMMA,
  };
}

export function writeScalar(kind: ValueKind, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  switch (kind) {
    case KIND.int:
      return writeInteger(bytes, from, to, out, at);
    case KIND.float:
      return writeReal(bytes, from, to, out, at, true);
    case KIND.numeric:
      return writeReal(bytes, from, to, out, at, false);
    case KIND.bool:
      return writeWord(bytes[from] === 116 ? TRUE : FALSE, out, at);
    case KIND.json:
      return writeJson(bytes, from, to, out, at);
    case KIND.bytes:
      return writeBytes(bytes, from, to, out, at);
    default:
      return writeString(bytes, from, to, out, at);
  }
}

const TRUE = Buffer.from("true");
const FALSE = Buffer.from("false");
const NULL = Buffer.from("null");

export function writeNull(out: Buffer, at: number): number {
  return writeWord(NULL, out, at);
}

export function writeWord(word: Buffer, out: Buffer, at: number): number {
  for (let i = 0; i < word.length; i++) out[at++] = word[i]!;
  return at;
}

function writeInteger(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (from === to) throw new DecodeError("an integer without digits");
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (byte - 48 > 9 || (byte < 48 && (byte !== MINUS || i > from))) throw new DecodeError("malformed integer");
    out[at++] = byte;
  }
  return at;
}

/** NaN and the infinities become strings. A float keeps a decimal point or an exponent. */
function writeReal(bytes: Buffer, from: number, to: number, out: Buffer, at: number, isReal: boolean): number {
  const last = bytes[to - 1]!;
  // Only `NaN`, `Infinity` and `-Infinity` do not end in a digit.
  if (from === to || last < 48 || last > 57) return writeString(bytes, from, to, out, at);
  let isInteger = isReal;
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (byte < 48 || byte > 57) isInteger &&= byte === MINUS && i === from;
    out[at++] = byte;
  }
  if (!isInteger) return at;
  out[at++] = DOT;
  out[at++] = 48;
  return at;
}

/** Line breaks occur only between tokens, and are replaced because they would end the record. */
function writeJson(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    out[at++] = byte === 10 || byte === 13 ? 32 : byte;
  }
  return at;
}

/** Writes `\x00ff` without its prefix, like all other sources. */
function writeBytes(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  const isHex = bytes[from] === BACKSLASH && bytes[from + 1] === 120;
  return writeString(bytes, isHex ? from + 2 : from, to, out, at);
}

export function writeString(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  out[at++] = QUOTE;
  at = writeEscaped(bytes, from, to, out, at);
  out[at++] = QUOTE;
  return at;
}
