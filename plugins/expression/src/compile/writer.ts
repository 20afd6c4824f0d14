import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COMMA,
  FieldKind,
  JsonIndex,
  OPEN_ARRAY,
  OPEN_OBJECT,
  ROOT_NODE,
} from "@mqb/json";
import type { ByteSink } from "@mqb/sdk/unstable";
import type { MessageSource } from "../message-source.ts";
import type { Code, Frame } from "./frame.ts";
import { isCanonicalNumber, writeIndexed, writeValue } from "./output.ts";

/**
 * Appends the value of a node as JSON without materializing it. If it throws, the caller must discard the
 * partial output and use the closures, which evaluate in source order.
 */
export type Writer = (frame: Frame, source: MessageSource, into: ByteSink) => void;

/** A member of an object literal. */
export interface LiteralMember {
  readonly key: string;
  readonly code: Code;
  readonly writer: Writer;
}

/** All writers share it, because no other one runs while a part of the payload is copied. */
const index = new JsonIndex();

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
        if (located.kind(slot)! >= FieldKind.object) writePayloadPart(source, slot, into);
        else into.copy(bytes, start, end);
    }
  };
}

/** Writes `$root`. */
export const rootWriter: Writer = (_, source, into) => writePayloadPart(source, undefined, into);

/** Writes an object with distinct constant keys. */
export function objectWriter(members: readonly LiteralMember[]): Writer {
  const parts = members.map(({ key, writer }, at) => ({
    label: Buffer.from(`${at > 0 ? "," : ""}${JSON.stringify(key)}:`),
    value: writer,
  }));
  return (frame, source, into) => {
    into.byte(OPEN_OBJECT);
    for (let i = 0; i < parts.length; i++) {
      const { label, value } = parts[i]!;
      into.constant(label);
      value(frame, source, into);
    }
    into.byte(CLOSE_OBJECT);
  };
}

export function listWriter(items: readonly Writer[]): Writer {
  return (frame, source, into) => {
    into.byte(OPEN_ARRAY);
    for (let i = 0; i < items.length; i++) {
      if (i > 0) into.byte(COMMA);
      items[i]!(frame, source, into);
    }
    into.byte(CLOSE_ARRAY);
  };
}

function writePayloadPart(source: MessageSource, slot: number | undefined, into: ByteSink): void {
  try {
    source.readInto(index, slot);
    writeIndexed(index, ROOT_NODE, into);
  } finally {
    index.clear();
  }
}

function hasEscape(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return true;
  return false;
}
