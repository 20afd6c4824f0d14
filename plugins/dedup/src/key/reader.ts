import { type BatchFields, compileBatchFields, dottedPath, FieldKind, type FieldPath } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import { GrowingBuffer, type Segment } from "@mqb/sdk/unstable";
import { KeyKind } from "./hash.ts";
import { type Env, type KeyConfig, parseKey } from "./template.ts";

const BACKSLASH = 0x5c;
const ID_LENGTH = 36;

/** The source of a key part. */
type Part =
  | { readonly from: "literal"; readonly bytes: Uint8Array }
  | { readonly from: "payload"; readonly field: number; readonly base64: boolean }
  | { readonly from: "metadata"; readonly key: string; readonly base64: boolean }
  | { readonly from: "id" | "body"; readonly base64: boolean };

/** Receives a key as `bytes[start..end)` with its kind. */
interface KeySink {
  hash(bytes: Uint8Array, start: number, end: number, keyKind: number): void;
}

/** Hashes message keys directly from the payload bytes, without creating messages or strings. Not reentrant. */
export class KeyReader {
  private readonly hash: KeySink;
  /** The parts of each template, or undefined to use the message id. */
  private readonly templates: readonly (readonly Part[])[] | undefined;
  private readonly keyKind: number;
  private readonly fields: BatchFields | undefined;
  private readonly singleField: number;
  private readonly scratch = new GrowingBuffer();
  private batch: MessageBatch | undefined;

  constructor(key: KeyConfig | undefined, hash: KeySink, env: Env) {
    this.hash = hash;
    const paths: FieldPath[] = [];
    this.templates = key === undefined ? undefined : parseKey(key, env).map((item) => partsOf(item, paths));
    this.keyKind = typeof key === "string" ? KeyKind.text : KeyKind.list;
    this.fields = paths.length > 0 ? compileBatchFields(paths) : undefined;
    this.singleField = onlyField(this.templates, this.keyKind);
  }

  /** Selects the batch for `read`. */
  begin(batch: MessageBatch): void {
    this.batch = batch;
    this.fields?.begin(batch);
  }

  /** Hashes one message's key. If a value is missing, hashes its id and returns false. */
  read(index: number): boolean {
    const { fields, scratch } = this;
    const batch = this.batch!;
    if (!this.templates) {
      this.hashId(batch, index);
      return true;
    }
    fields?.at(index);
    if (this.singleField >= 0 && this.hashField(this.singleField)) return true;
    scratch.length = 0;
    if (this.templates.every((parts) => this.add(parts, batch, index))) {
      this.hash.hash(scratch.bytes, 0, scratch.length, this.keyKind);
      return true;
    }
    this.hashId(batch, index);
    return false;
  }

  /** Fast path for a single field, without copying. */
  private hashField(field: number): boolean {
    const fields = this.fields!;
    const { bytes } = fields;
    const kind = fields.kind(field);
    if (kind === FieldKind.absent || kind === FieldKind.null) return false;
    let start = fields.start(field);
    let end = fields.end(field);
    if (kind === FieldKind.string) {
      start++;
      end--;
      for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return false;
    }
    this.hash.hash(bytes, start, end, this.keyKind);
    return true;
  }

  /** Appends one template's value. In a list it is length-prefixed, to keep lists distinct. */
  private add(parts: readonly Part[], batch: MessageBatch, index: number): boolean {
    const { scratch, keyKind } = this;
    const isList = keyKind === KeyKind.list;
    const start = scratch.length;
    if (isList) {
      scratch.reserve(4);
      scratch.length += 4;
    }
    for (const part of parts) if (!this.addPart(part, batch, index)) return false;
    if (isList) scratch.bytes.writeUInt32LE(scratch.length - start - 4, start);
    return true;
  }

  private addPart(part: Part, batch: MessageBatch, index: number): boolean {
    const { scratch } = this;
    if (part.from === "literal") {
      scratch.put(part.bytes);
      return true;
    }
    const start = scratch.length;
    if (part.from === "payload") {
      if (!this.addField(part.field)) return false;
    } else if (part.from === "metadata") {
      const value = batch.metadata(index).get(part.key);
      if (value === undefined) return false;
      scratch.text(value);
    } else if (part.from === "id") {
      this.addId(batch, index);
    } else {
      scratch.put(batch.payload(index));
    }
    if (part.base64) {
      const text = scratch.bytes.toString("base64", start, scratch.length);
      scratch.length = start;
      scratch.text(text);
    }
    return true;
  }

  private addField(field: number): boolean {
    const fields = this.fields!;
    const kind = fields.kind(field);
    if (kind === FieldKind.absent || kind === FieldKind.null) return false;
    if (kind !== FieldKind.string) this.scratch.copy(fields.bytes, fields.start(field), fields.end(field));
    else if (fields.json(field).includes(BACKSLASH)) this.scratch.text(fields.string(field));
    else this.scratch.copy(fields.bytes, fields.start(field) + 1, fields.end(field) - 1);
    return true;
  }

  private hashId(batch: MessageBatch, index: number): void {
    const { scratch } = this;
    scratch.length = 0;
    this.addId(batch, index);
    this.hash.hash(scratch.bytes, 0, scratch.length, KeyKind.id);
  }

  private addId(batch: MessageBatch, index: number): void {
    const { scratch } = this;
    if (!batch.writeId) {
      scratch.text(batch.id(index));
      return;
    }
    scratch.reserve(ID_LENGTH);
    batch.writeId(index, scratch.bytes, scratch.length);
    scratch.length += ID_LENGTH;
  }
}

function partsOf(segments: readonly Segment[], paths: FieldPath[]): readonly Part[] {
  return segments.map((segment): Part => {
    if (typeof segment === "string") return { from: "literal", bytes: Buffer.from(segment) };
    const { source, filter } = segment;
    const base64 = filter === "base64";
    if (source.from === "payload") return { from: "payload", field: paths.push(dottedPath(source.path)) - 1, base64 };
    if (source.from === "metadata") return { from: "metadata", key: source.key, base64 };
    return { from: source.from === "id" ? "id" : "body", base64 };
  });
}

/** The field that is the whole key, or -1. */
function onlyField(templates: readonly (readonly Part[])[] | undefined, keyKind: number): number {
  const [part, more] = templates?.[0] ?? [];
  if (keyKind !== KeyKind.text || !part || more || part.from !== "payload") return -1;
  return part.base64 ? -1 : part.field;
}
