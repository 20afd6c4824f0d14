import { FieldKind } from "@mqb/json";
import type { ByteSink } from "@mqb/sdk";
import type { MessageSource } from "../message-source.ts";
import { toJson, type Value } from "../value.ts";
import type { Code, Frame } from "./frame.ts";
import { isCanonicalNumber, numberScratch, writeNumber } from "./write-number.ts";

/**
 * Appends the value of a node as JSON without materializing it. If it throws or declines, the caller must discard the
 * partial output and use the closures, which evaluate in source order.
 */
export type Writer = (frame: Frame, source: MessageSource, into: ByteSink) => boolean;

const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;

/** Writes any value by evaluating its closures. */
export function valueWriter(code: Code): Writer {
  const digits = numberScratch();
  return (frame, _, into) => {
    writeValue(code(frame), into, digits);
    return true;
  };
}

/** Writes a payload field, copying its bytes if they are already in output form. */
export function fieldWriter(slot: number): Writer {
  const digits = numberScratch();
  return (_, source, into) => {
    const { located } = source;
    const { bytes } = located;
    const start = located.start(slot);
    const end = located.end(slot);
    switch (located.kind(slot)) {
      case FieldKind.string:
        if (!source.isValidUtf8 || (!source.isPlain && hasEscape(bytes, start, end)))
          writeValue(source.field(slot), into, digits);
        else into.copy(bytes, start, end);
        return true;
      case FieldKind.number:
        if (isCanonicalNumber(bytes, start, end)) into.copy(bytes, start, end);
        else writeValue(source.field(slot), into, digits);
        return true;
      case FieldKind.absent:
        into.ascii("null");
        return true;
      default:
        if (located.kind(slot)! >= FieldKind.object) writeValue(source.field(slot), into, digits);
        else into.copy(bytes, start, end);
        return true;
    }
  };
}

/** Writes an object with distinct constant keys, in reverse order as in mq-bridge. */
export function objectWriter(members: readonly (readonly [key: string, value: Writer])[]): Writer {
  const parts = members
    .toReversed()
    .map(([key, value], at) => ({ label: Buffer.from(`${at > 0 ? "," : ""}${JSON.stringify(key)}:`), value }));
  return (frame, source, into) => {
    into.byte(OPEN);
    for (let i = 0; i < parts.length; i++) {
      const { label, value } = parts[i]!;
      into.constant(label);
      if (!value(frame, source, into)) return false;
    }
    into.byte(CLOSE);
    return true;
  };
}

export function writeValue(value: Value, into: ByteSink, digits: Uint8Array): void {
  if (typeof value === "number") writeNumber(value, into, digits);
  else if (typeof value === "string") into.put(Buffer.from(JSON.stringify(value)));
  else into.put(Buffer.from(toJson(value)));
}

function hasEscape(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return true;
  return false;
}
