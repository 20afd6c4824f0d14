import { isUtf8 } from "node:buffer";
import {
  type BatchFields,
  compileBatchFields,
  depthError,
  FieldKind,
  framingError,
  isJsonObject,
  type JsonIndex,
  type JsonObject,
  parseJson,
} from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import type { Fields } from "./compile/fields.ts";
import type { Source } from "./compile/frame.ts";
import { evaluationError, notAnObject } from "./errors.ts";
import { readNumberText } from "./number/text.ts";
import { fromJson, type Value } from "./value.ts";

const BACKSLASH = 0x5c;

/** Compares a JSON string with raw bytes. Returns undefined if it has escapes, which need decoding. */
export function equalsQuoted(bytes: Uint8Array, start: number, end: number, quoted: Buffer): boolean | undefined {
  const length = end - start;
  for (let at = 0; at < length; at++) {
    const byte = bytes[start + at]!;
    if (byte === BACKSLASH) return undefined;
    if (byte !== quoted[at]) return false;
  }
  return length === quoted.length;
}

/**
 * Lazily reads the values of one message of a batch. The payload is not scanned unless the expression reads a field.
 */
export class MessageSource implements Source {
  /** The located fields of the batch. */
  readonly located: BatchFields;
  readonly #readsPayload: boolean;
  readonly #requiresObject: boolean;
  #hasFields = true;
  #batch!: MessageBatch;
  #index = 0;
  #isValidUtf8: boolean | undefined;
  #root: Value | undefined;
  /** The parsed arrays and objects of the current message, by slot. */
  readonly #parsed: Value[] = [];

  constructor(fields: Fields) {
    this.#requiresObject = !fields.hasOnlyMetadata;
    this.located = compileBatchFields(fields.paths, { numbers: fields.numbers });
    this.#readsPayload = fields.paths.length > 0 || fields.readsRoot;
  }

  /** Selects a batch. */
  begin(batch: MessageBatch): void {
    this.#batch = batch;
    this.#isValidUtf8 = undefined;
    if (this.#readsPayload) this.located.begin(batch);
  }

  /**
   * Selects a message.
   * @throws A `permanent` error if the expression reads a payload that is not a JSON object.
   */
  select(index: number): void {
    this.#index = index;
    this.#root = undefined;
    if (this.#parsed.length > 0) this.#parsed.length = 0;
    if (!this.#readsPayload) return;
    this.#hasFields = this.located.root(index) === FieldKind.object;
    if (!this.#hasFields) {
      if (!this.#requiresObject) return;
      const payload = this.#batch.payload(index);
      throw framingError(payload) ?? depthError(payload) ?? notAnObject(payload);
    }
    this.located.at(index);
  }

  /** Whether all payloads of the batch are UTF-8. Computed lazily; false if the check would be expensive. */
  get isValidUtf8(): boolean {
    this.#isValidUtf8 ??= isSlabUtf8(this.#batch.unsafeSlab);
    return this.#isValidUtf8;
  }

  /** Whether the strings that the expression reads are known to have no escapes. */
  get isPlain(): boolean {
    return this.located.isPlain(this.#index);
  }

  /** Whether `select` accepts the message. */
  isObject(index: number): boolean {
    return !this.#readsPayload || this.located.root(index) === FieldKind.object;
  }

  /** Whether `select` is known to accept every message of the batch. */
  get areObjects(): boolean {
    return !this.#readsPayload || this.located.areObjects;
  }

  /** Returns the kind of a field without decoding it. */
  kind(slot: number): number {
    return this.#hasFields ? this.located.kind(slot) : FieldKind.absent;
  }

  field(slot: number): Value {
    const { located } = this;
    switch (this.kind(slot)) {
      case FieldKind.number:
        return this.plainNumber(slot) ?? readNumberText(located.literal(slot));
      case FieldKind.string: {
        const text = located.string(slot);
        if (text.includes("\ufffd")) checkUtf8(located.json(slot));
        return text;
      }
      case FieldKind.true:
        return true;
      case FieldKind.false:
        return false;
      case FieldKind.object:
      case FieldKind.array:
        // Cached, because a loop may read it for each element.
        return (this.#parsed[slot] ??= fromJson(parseJson(checkUtf8(located.json(slot)))));
      default:
        return null;
    }
  }

  /**
   * Makes a field, or without a slot the payload, the document of an index.
   * @throws The errors of `parseJson`.
   */
  readInto(index: JsonIndex, slot: number | undefined): void {
    const { located } = this;
    const slab = this.#batch.unsafeSlab;
    if (slot !== undefined) index.read(located.bytes, located.start(slot), located.end(slot));
    else if (slab) index.read(slab.bytes, slab.starts[this.#index], slab.ends[this.#index]);
    else index.read(this.#batch.payload(this.#index));
  }

  plainNumber(slot: number): number | undefined {
    const number = this.located.plainNumber(slot);
    return Number.isNaN(number) ? undefined : number;
  }

  equalsString(slot: number, text: string, quoted: Buffer): boolean {
    if (this.kind(slot) !== FieldKind.string) return false;
    const { located } = this;
    const same = equalsQuoted(located.bytes, located.start(slot), located.end(slot), quoted);
    return same === undefined ? this.field(slot) === text : same;
  }

  meta(key: string): Value {
    return this.#batch.metadata(this.#index).get(key) ?? null;
  }

  allMetadata(): Value {
    return new Map(this.#batch.metadata(this.#index));
  }

  root(): Value {
    this.#root ??= fromJson(parseObject(this.#batch.payload(this.#index)));
    return this.#root;
  }
}

function checkUtf8(bytes: Uint8Array): Uint8Array {
  if (isUtf8(bytes)) return bytes;
  throw evaluationError("a field is not valid UTF-8");
}

function parseObject(payload: Uint8Array): JsonObject {
  const value = isUtf8(payload) ? parseJson(payload) : undefined;
  if (isJsonObject(value)) return value;
  throw framingError(payload) ?? notAnObject(payload);
}
