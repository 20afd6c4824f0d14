import { FieldKind } from "@mqb/json";
import type { ByteSink } from "@mqb/sdk/unstable";
import type { MessageSource } from "../message-source.ts";
import { toJson, type Value } from "../value.ts";
import type { Code, Frame } from "./frame.ts";

/**
 * Appends the value of a node as JSON without materializing it. If it throws, the caller must discard the
 * partial output and use the closures, which evaluate in source order.
 */
export type Writer = (frame: Frame, source: MessageSource, into: ByteSink) => void;

const MAX_EXACT_LENGTH = 15;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;

/** Writes any value by evaluating its closures. */
export function valueWriter(code: Code): Writer {
  return (frame, _, into) => writeValue(code(frame), into);
}

/** Writes a payload field, copying its bytes if they are already in output form. */
export function fieldWriter(slot: number): Writer {
  return (_, source, into) => {
    const { located } = source;
    const { bytes } = located;
    const start = located.start(slot);
    const end = located.end(slot);
    switch (located.kind(slot)) {
      case FieldKind.string:
        if (!source.isValidUtf8 || (!source.isPlain && hasEscape(bytes, start, end)))
          writeValue(source.field(slot), into);
        else into.copy(bytes, start, end);
        return;
      case FieldKind.number:
        if (isCanonicalNumber(bytes, start, end)) into.copy(bytes, start, end);
        else writeValue(source.field(slot), into);
        return;
      case FieldKind.absent:
        into.ascii("null");
        return;
      default:
        if (located.kind(slot)! >= FieldKind.object) writeValue(source.field(slot), into);
        else into.copy(bytes, start, end);
    }
  };
}

/** Writes an object with distinct constant keys. */
export function objectWriter(members: readonly (readonly [key: string, value: Writer])[]): Writer {
  const parts = members.map(([key, value], at) => ({
    label: Buffer.from(`${at > 0 ? "," : ""}${JSON.stringify(key)}:`),
    value,
  }));
  return (frame, source, into) => {
    into.byte(OPEN);
    for (let i = 0; i < parts.length; i++) {
      const { label, value } = parts[i]!;
      into.constant(label);
      value(frame, source, into);
    }
    into.byte(CLOSE);
  };
}

export function writeValue(value: Value, into: ByteSink): void {
  if (typeof value === "number") into.ascii(String(value));
  else if (typeof value === "string") into.put(Buffer.from(JSON.stringify(value)));
  else into.put(Buffer.from(toJson(value)));
}

function hasEscape(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return true;
  return false;
}

/** Whether a JSON number is already in output form: at most 15 characters and no redundant zeros. */
function isCanonicalNumber(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > MAX_EXACT_LENGTH) return false;
  const first = bytes[start] === MINUS ? start + 1 : start;
  let point = -1;
  for (let at = first; at < end; at++) {
    const byte = bytes[at]!;
    if (byte === POINT) point = at;
    else if (byte < ZERO || byte > NINE) return false;
  }
  // Negative zero loses its sign, and very small values may need an exponent.
  if (point < 0) return first === start || bytes[first] !== ZERO;
  return bytes[end - 1] !== ZERO && (bytes[first] !== ZERO || bytes[point + 1] !== ZERO);
}
