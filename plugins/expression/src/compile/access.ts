import { evaluationError } from "../errors.ts";
import { isList, isNumber, isObject, type Value } from "../value.ts";
import { wrongType } from "./operators.ts";

/** `target[key]`. Returns null for a missing member or a scalar. */
export function member(target: Value, key: Value): Value {
  if (isObject(target)) return typeof key === "string" ? (target.get(key) ?? null) : null;
  if (isList(target) && isNumber(key)) return target[toIndex(key, "Fetch")] ?? null;
  return null;
}

/** `target[from:to]`, inclusive. As in mq-bridge, strings are indexed by UTF-8 byte. */
export function slice(target: Value, from: Value | undefined, to: Value | undefined): Value {
  const start = from === undefined ? 0 : toIndex(from, "Slice");
  if (isList(target)) return target.slice(start, sliceEnd(start, to, target.length));
  if (typeof target !== "string") throw wrongType("a slice takes a string or an array", target);
  const bytes = Buffer.from(target);
  const end = sliceEnd(start, to, bytes.length);
  if (splitsCharacter(bytes, start) || splitsCharacter(bytes, end))
    throw evaluationError("Slice: the range splits a character");
  return bytes.toString("utf8", start, end);
}

function sliceEnd(start: number, to: Value | undefined, length: number): number {
  const end = to === undefined ? length : toIndex(to, "Slice") + 1;
  if (end > length || start > length) throw evaluationError("Slice: index out of range");
  return Math.max(start, end);
}

function toIndex(value: Value, operation: string): number {
  if (typeof value === "number" && value >= 0) return Math.trunc(value);
  throw evaluationError(`${operation}: invalid index`);
}

function splitsCharacter(bytes: Buffer, at: number): boolean {
  return at < bytes.length && (bytes[at]! & 0xc0) === 0x80;
}
