import type { Metadata } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import type { RecordChunk } from "./chunk.ts";
import { addHeaders, type EncodedHeaders, foreignHeaders, mayHaveHeader, NO_HEADERS } from "./header-metadata.ts";
import { EXACT_HEADERS } from "./names.ts";
import { RECORD_ENTRIES, type RecordOrigin } from "./record-entries.ts";
import { Cursor } from "./record-reader.ts";

/**
 * The metadata of a fetched record. It decodes single entries on demand, and builds a map only if it is iterated or a header
 * is read, because most routes read one entry or none. A Kafka target copies the key and the headers as bytes.
 */
export class RecordMetadata implements Metadata {
  readonly chunk: RecordChunk;
  /** The index of the record in `chunk`. */
  readonly at: number;
  /** Undefined if a header has a meaning for mqb. */
  readonly foreignHeaders: EncodedHeaders | undefined;
  readonly origin: RecordOrigin;
  private map: Map<string, string> | undefined;

  constructor(origin: RecordOrigin, chunk: RecordChunk, at: number) {
    this.origin = origin;
    this.chunk = chunk;
    this.at = at;
    this.foreignHeaders = chunk.bytes[chunk.headers[at]!] === 0 ? NO_HEADERS : foreignHeaders(this.headerCursor());
  }

  get size(): number {
    return this.valueOf().size;
  }

  get(name: string): string | undefined {
    const usesMap = this.map !== undefined || this.needsMap(name);
    return usesMap ? this.valueOf().get(name) : RECORD_ENTRIES.get(name)?.(this);
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  keys(): MapIterator<string> {
    return this.valueOf().keys();
  }

  values(): MapIterator<string> {
    return this.valueOf().values();
  }

  entries(): MapIterator<[string, string]> {
    return this.valueOf().entries();
  }

  [Symbol.iterator](): MapIterator<[string, string]> {
    return this.entries();
  }

  forEach(callback: (value: string, name: string, metadata: Metadata) => void, thisArgument?: unknown): void {
    this.valueOf().forEach(callback, thisArgument);
  }

  /** Returns all entries as a map, which does not retain the fetched bytes. A `Message` keeps that. */
  valueOf(): Metadata {
    if (this.map) return this.map;

    const { origin, chunk, at } = this;
    const { options } = origin;
    const map = new Map<string, string>();
    if (!addHeaders(this.headerCursor(), map)) options.onInexactHeaders(origin.locate(chunk.offsets[at]!));
    for (const [name, decode] of RECORD_ENTRIES) {
      const value = decode(this);
      if (value !== undefined) map.set(name, value);
    }
    if (!map.has(CHANGE_METADATA.ordering) && options.isOrderedByRow?.(origin.topic, origin.partition, map))
      map.set(CHANGE_METADATA.ordering, "row");
    return (this.map = map);
  }

  private headerCursor(): Cursor {
    return new Cursor(this.chunk.bytes, this.chunk.headers[this.at]!);
  }

  /** Whether an entry can come from the headers, or depends on other entries. */
  private needsMap(name: string): boolean {
    if (name === CHANGE_METADATA.ordering && this.origin.options.isOrderedByRow) return true;
    if (this.foreignHeaders === NO_HEADERS) return false;
    return name === EXACT_HEADERS || mayHaveHeader(this.headerCursor(), name);
  }
}
