import { type BatchFields, compileBatchFields, FieldKind, type JsonPath, readString } from "@mqb/json";
import type { Segment } from "@mqb/sdk";
import { asBuffer, type MessageBatch } from "@mqb/sdk";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { KeyKind } from "./hash.ts";
import { type Env, type KeyConfig, parseKey } from "./template.ts";

const BACKSLASH = 0x5c;
const ID_LENGTH = 36;

/** The source of a key part. */
type Part =
  | { readonly from: "literal"; readonly bytes: Uint8Array }
  /** `fields` are the alternative interpretations of the path; at most one exists in a payload. */
  | { readonly from: "payload"; readonly fields: readonly number[]; readonly base64: boolean }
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
    const paths: JsonPath[] = [];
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
    let bytes: Uint8Array | undefined;
    if (fields && fields.root(index) !== FieldKind.absent) {
      fields.at(index);
      bytes = fields.bytes;
      if (this.singleField >= 0 && this.hashField(bytes, this.singleField)) return true;
    }
    scratch.length = 0;
    if (this.templates.every((parts) => this.add(parts, bytes, batch, index))) {
      this.hash.hash(scratch.bytes, 0, scratch.length, this.keyKind);
      return true;
    }
    this.hashId(batch, index);
    return false;
  }

  /** Fast path for a single field, without copying. */
  private hashField(bytes: Uint8Array, field: number): boolean {
    const { kinds, starts, ends, base } = this.fields!;
    const kind = kinds[base + field]!;
    if (kind === FieldKind.absent || kind === FieldKind.null) return false;
    let start = starts[base + field]!;
    let end = ends[base + field]!;
    if (kind === FieldKind.string) {
      start++;
      end--;
      for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return false;
    }
    this.hash.hash(bytes, start, end, this.keyKind);
    return true;
  }

  /** Appends one template's value. In a list it is length-prefixed, to keep lists distinct. */
  private add(parts: readonly Part[], bytes: Uint8Array | undefined, batch: MessageBatch, index: number): boolean {
    const { scratch, keyKind } = this;
    const isList = keyKind === KeyKind.list;
    const start = scratch.length;
    if (isList) {
      scratch.reserve(4);
      scratch.length += 4;
    }
    for (const part of parts) if (!this.addPart(part, bytes, batch, index)) return false;
    if (isList) scratch.bytes.writeUInt32LE(scratch.length - start - 4, start);
    return true;
  }

  private addPart(part: Part, bytes: Uint8Array | undefined, batch: MessageBatch, index: number): boolean {
    const { scratch } = this;
    if (part.from === "literal") {
      scratch.put(part.bytes);
      return true;
    }
    const start = scratch.length;
    if (part.from === "payload") {
      if (!bytes || !this.addField(bytes, part.fields)) return false;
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

  private addField(bytes: Uint8Array, candidates: readonly number[]): boolean {
    const { kinds, starts, ends, base } = this.fields!;
    const isPresent = (field: number): boolean => {
      const kind = kinds[base + field];
      return kind !== FieldKind.absent && kind !== FieldKind.null;
    };
    const field = candidates.find(isPresent);
    if (field === undefined) return false;
    const start = starts[base + field]!;
    const end = ends[base + field]!;
    if (kinds[base + field] !== FieldKind.string) this.scratch.copy(bytes, start, end);
    else if (asBuffer(bytes).subarray(start, end).includes(BACKSLASH)) this.scratch.text(readString(bytes, start, end));
    else this.scratch.copy(bytes, start + 1, end - 1);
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

function partsOf(segments: readonly Segment[], paths: JsonPath[]): readonly Part[] {
  return segments.map((segment): Part => {
    if (typeof segment === "string") return { from: "literal", bytes: Buffer.from(segment) };
    const { source, filter } = segment;
    const base64 = filter === "base64";
    if (source.from === "payload") {
      const candidates = pathsOf(source.path);
      const fields = candidates.map((_, i) => paths.length + i);
      paths.push(...candidates);
      return { from: "payload", fields, base64 };
    }
    if (source.from === "metadata") return { from: "metadata", key: source.key, base64 };
    return { from: source.from === "id" ? "id" : "body", base64 };
  });
}

/** A numeric segment can be an object key or an array index. */
function pathsOf(steps: readonly string[]): JsonPath[] {
  let paths: JsonPath[] = [[]];
  for (const [depth, step] of steps.entries()) {
    const position = /^\d{1,9}$/.test(step) && depth < MAX_POSITIONS;
    paths = paths.flatMap((path) =>
      position
        ? [
            [...path, step],
            [...path, Number(step)],
          ]
        : [[...path, step]],
    );
  }
  return paths;
}

const MAX_POSITIONS = 6;

/** The field that is the whole key, or -1. */
function onlyField(templates: readonly (readonly Part[])[] | undefined, keyKind: number): number {
  const [part, more] = templates?.[0] ?? [];
  if (keyKind !== KeyKind.text || !part || more || part.from !== "payload") return -1;
  return part.base64 || part.fields.length > 1 ? -1 : part.fields[0]!;
}
