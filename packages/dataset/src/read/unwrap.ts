import {
  createDecoder,
  type DecodedBatch,
  type DecoderOptions,
  isJson,
  isJsonLinesPath,
  jsonStack,
  type RecordDecoder,
  type Stamp,
  skipSpace,
  skipString,
  skipValue,
} from "@mqb/formats";
import { isJsonObject, type JsonObject, type JsonValue, parseJson, readString } from "@mqb/json";
import { asBuffer, type Diagnostic } from "@mqb/sdk";
import type { CopyRequest, RawConfig } from "@mqb/sdk/commands";
import { datasetErrors } from "../errors.ts";
import { findRecords, leavesOf } from "./find-records.ts";

const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT, COMMA, LINE_FEED] = Buffer.from("[]{},\n");
/** The items of each array from which its role is judged. */
const SAMPLE_ITEMS = 16;
const MAX_DEPTH = 16;
const MAX_WRAPPER_BYTES = 1024 ** 3;
const HEAD_BYTES = 1024;
/** An array of objects or an indented object, which a pipe may carry instead of lines. */
const NOT_LINES = /^(?:\[\s*\{|\{\r?\n)/;

/** The option `records_at`. */
export interface Unwrap {
  /** A JSON pointer, or `auto`. */
  readonly at: string;
  /** Each line of a file is a record, but a pipe may carry any JSON. */
  readonly isPipe: boolean;
  /** Called if `auto` finds the records next to other fields, as in GeoJSON. */
  onOmitted(pointer: string, fields: readonly string[]): void;
}

/** Adds `records_at: auto` to the source of a copy, unless the user means whole documents. */
export function recordsOfCopy(written: RawConfig, { uri, peer, drain, route, steps }: CopyRequest): RawConfig {
  const { format, infer_format: infers, path, records_at: at } = written;
  const needsJson = steps.readsFields || peer.hasColumns || peer.content === "records" || peer.content === "lines";
  // A step may turn text into JSON.
  const isUndeclared = !uri.params.some(([name]) => name === "format") && !steps.changesFields && !steps.hasCodec;
  const isText = format === "raw" && isUndeclared && !isJsonLinesPath(String(path ?? written["url"]));
  const isDocument = format === "json_array" || (isText && needsJson);
  const keepsDocuments = steps.splits || (peer.content === "documents" && !steps.readsFields);
  // Only the end of the input shows that an object is the only one. A route reads documents and pipes to their end, but
  // continues a text file at its offset.
  const hasEnd = route === undefined ? drain !== false : !isText || path === "/dev/stdin";
  if (at === undefined && (!(isDocument || infers) || keepsDocuments || !hasEnd)) return written;
  // The wrapper is read as one record first.
  return { records_at: "auto", ...(format === "json_array" && { max_message_bytes: MAX_WRAPPER_BYTES }), ...written };
}

/** Rejects `records_at` for an input that has no JSON documents. */
export function checkRecordsAt({ records_at: at, format, infer_format: infers }: RawConfig): Diagnostic[] {
  if (!at || infers || ["json_array", "raw", "payload"].includes(String(format))) return [];
  const message = "records_at requires format: json_array or raw";
  return [{ level: "error", code: "MQB_INVALID_CONFIG", path: ["records_at"], message }];
}

/**
 * Replaces each JSON object of a stream with the items of one of its arrays.
 *
 * With a pointer, every object is unwrapped. With `auto`, the state is `searching` at first. A value that may be a
 * wrapper is `held` until `end` or `flush`, or until another value shows that they are records; then, as for an array, the state
 * is `records`, and the inner decoder's batches pass unchanged. Items report offset 0, so a caller that resumes
 * decodes the stream again and skips them by count.
 */
export class UnwrappingDecoder implements RecordDecoder {
  private readonly options: DecoderOptions;
  private readonly unwrap: Unwrap;
  private values: RecordDecoder;
  private items: RecordDecoder | undefined;
  private state: "searching" | "records" = "searching";
  private held: { readonly decoded: DecodedBatch; readonly document: Document } | undefined;
  /** Records that were taken while looking for a wrapper. */
  private readonly taken: DecodedBatch[] = [];
  private hasStarted = false;
  private isText = false;
  private isDocument = false;
  /** The input is JSON Lines so far, in which a single line means what each of several would. */
  private isLine = false;
  private ended = false;
  private isFlushing = false;

  constructor(options: DecoderOptions, unwrap: Unwrap) {
    this.options = options;
    this.unwrap = unwrap;
    this.values = createDecoder(options);
  }

  get keepsChunks(): boolean {
    return this.values.keepsChunks;
  }

  get offset(): number {
    return this.values.offset;
  }

  get pending(): number {
    return this.values.pending;
  }

  get holdsRecord(): boolean {
    return this.held !== undefined || this.values.holdsRecord === true;
  }

  flush(): void {
    this.isFlushing = true;
    this.values.flush?.();
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    this.isFlushing = false;
    if (!this.hasStarted) this.start(bytes.toString("utf8", start, Math.min(end, start + HEAD_BYTES)).trimStart());
    if (end > start) this.isLine = !this.isDocument && bytes[end - 1] === LINE_FEED;
    this.values.feed(bytes, start, end);
  }

  end(): void {
    this.ended = true;
    this.values.end();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    if (this.isText) throw datasetErrors.NOT_JSON({ path: this.options.source });
    for (;;) {
      if (this.state === "records") return this.taken.shift() ?? this.values.take(max, stamp);
      const items = this.items?.take(max, stamp);
      if (items) return { batch: items.batch, offset: 0, offsetAfter: () => 0 };
      if (!this.advance(stamp)) return undefined;
    }
  }

  private start(head: string): void {
    const { options, unwrap } = this;
    this.hasStarted = head !== "";
    if (!this.hasStarted) return;
    const isAuto = unwrap.at === "auto";
    const isDocument = options.format === "json_array" || (unwrap.isPipe && NOT_LINES.test(head));
    this.isDocument = isDocument;
    if (isDocument && options.format === "raw") this.values = createDecoder({ ...options, format: "json_array" });
    if (isAuto && (isDocument ? head.startsWith("[") : !unwrap.isPipe)) this.state = "records";
    // A damaged object or array is rejected as one record.
    const line = Buffer.from(/^(?!\{|\[[\s"[{]).*(?=\r?\n)/.exec(head)?.[0] ?? "0");
    this.isText = isAuto && !isDocument && !isJson(line, 0, line.length);
  }

  /** Handles the next value, or the end. Returns false if more input is needed. */
  private advance(stamp: Stamp | undefined): boolean {
    const { held, unwrap } = this;
    // The stamp numbers records from the first one that was not returned.
    const shifted: Stamp | undefined = stamp && ((index, offset, into) => stamp(index + (held ? 1 : 0), offset, into));
    const decoded = this.values.take(1, shifted);
    if (!decoded) {
      if (!held || !(this.ended || this.isFlushing)) return false;
      this.held = undefined;
      if (this.isLine && !held.document.found.isCertain) this.keep(held.decoded);
      else this.openOnly(held.document);
      return true;
    }
    if (decoded.batch.length === 0 && !decoded.oversize) return true;
    const document = new Document(decoded.oversize ? Buffer.alloc(0) : asBuffer(decoded.batch.payload(0)));
    if (unwrap.at !== "auto") {
      this.open(document, unwrap.at);
    } else if (!held && document.found.pointers.length > 0) {
      this.held = { decoded, document };
    } else {
      if (held && this.areWrappers(held.document, document))
        throw this.error("it has several objects, which may each wrap records", held.document);
      this.keep(...(held ? [held.decoded] : []), decoded);
    }
    return true;
  }

  private keep(...records: DecodedBatch[]): void {
    this.taken.push(...records);
    this.state = "records";
  }

  private areWrappers(...documents: Document[]): boolean {
    const isWrapper = ({ found }: Document): boolean => found.isCertain && found.pointers.length > 0;
    return this.options.format === "json_array" && documents.every(isWrapper);
  }

  private openOnly(document: Document): void {
    const { pointers, isCertain } = document.found;
    const pointer = pointers[0]!;
    if (!isCertain) throw this.error("it is unclear whether the object is one record or wraps the records", document);
    const omitted = document.otherFields(pointer);
    if (omitted.length > 0) this.unwrap.onOmitted(pointer, omitted);
    this.open(document, pointer);
  }

  private open(document: Document, pointer: string): void {
    const array = document.itemsAt(pointer);
    if (!array) throw this.error(`an object has no array at "${pointer}"`, document);
    this.items = createDecoder({ ...this.options, format: "json_array" });
    this.items.feed(array);
    this.items.end();
  }

  private error(reason: string, { found }: Document): Error {
    return datasetErrors.NO_RECORDS({ path: this.options.source, reason, pointers: found.pointers });
  }
}

/** The pointer of records that are keyed by their ids, as in a Firebase export: several objects that share a field. */
function keyedRecords(object: JsonObject, prefix = ""): string | undefined {
  const values = [...object.values()];
  if (values.length === 0 || !values.every(isJsonObject)) return undefined;
  const [first] = values;
  if (values.length === 1) return keyedRecords(first!, `${prefix}/${[...object.keys()][0]}`);
  return [...first!.keys()].some((key) => values.every((value) => value.has(key))) ? `${prefix}/*` : undefined;
}

/** The outline of a JSON value. Only the first items of its arrays are parsed, because a wrapper is as large as its file. */
class Document {
  /** The text of each array that is not inside another one, by pointer. */
  private readonly arrays = new Map<string, Buffer>();
  /** The offset of each object that is not inside an array, by its pointer and `/*`. */
  private readonly objects = new Map<string, number>();
  readonly found: ReturnType<typeof findRecords> = { pointers: [], isCertain: true };
  private readonly bytes: Buffer;
  private readonly stack = jsonStack();
  private readonly leaves: ReturnType<typeof leavesOf> = [];

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    const start = skipSpace(bytes, 0, bytes.length);
    if (bytes[start] !== OPEN_OBJECT || !isJson(bytes, 0, bytes.length, this.stack)) return;
    const root = this.object(start, "", 0);
    this.leaves = leavesOf(root);
    const found = findRecords(this.leaves);
    const keyed = found.isCertain && found.pointers.length > 0 ? undefined : keyedRecords(root);
    this.found = keyed ? { pointers: [keyed], isCertain: false } : found;
  }

  /** The array at `pointer`. For one that ends with `/*`, an array of the object's values, each with its key as `_key`. */
  itemsAt(pointer: string): Buffer | undefined {
    const { bytes } = this;
    const open = this.objects.get(pointer);
    if (open === undefined) return this.arrays.get(pointer);
    const items = Array.from(this.members(open), ({ key, start, end }) => {
      const value = bytes.toString("utf8", start, end);
      const fields = bytes[start] === OPEN_OBJECT ? value.slice(1, -1).trim() : `"value":${value}`;
      return `{"_key":${JSON.stringify(key)}${fields && ","}${fields}}`;
    });
    return Buffer.from(`[${items.join(",")}]`);
  }

  /** The outermost fields that are not on the way to `pointer`. */
  otherFields(pointer: string): string[] {
    const steps = pointer.split("/");
    const fields = this.leaves.flatMap((leaf) => {
      const own = leaf.pointer.split("/");
      const branch = own.findIndex((step, index) => step !== steps[index]);
      return branch < 0 ? [] : own.slice(0, branch + 1).join("/");
    });
    return [...new Set(fields)];
  }

  private *members(open: number): Generator<{ key: string; start: number; end: number }> {
    const { bytes } = this;
    for (let at = this.next(open + 1); bytes[at] !== CLOSE_OBJECT; ) {
      const keyEnd = skipString(bytes, at, bytes.length);
      const start = this.next(this.next(keyEnd) + 1);
      const end = skipValue(bytes, start, bytes.length, this.stack);
      yield { key: readString(bytes, at, keyEnd), start, end };
      at = this.next(end);
    }
  }

  private object(open: number, prefix: string, depth: number): JsonObject {
    const { bytes } = this;
    const object = new Map<string, JsonValue>();
    this.objects.set(`${prefix}/*`, open);
    for (const { key, start, end } of this.members(open)) {
      const pointer = `${prefix}/${key.replaceAll("~", "~0").replaceAll("/", "~1")}`;
      if (bytes[start] === OPEN_ARRAY) {
        this.arrays.set(pointer, bytes.subarray(start, end));
        object.set(key, this.sample(start));
      } else if (bytes[start] !== OPEN_OBJECT) object.set(key, parseJson(bytes.subarray(start, end)));
      else object.set(key, depth < MAX_DEPTH ? this.object(start, pointer, depth + 1) : null);
    }
    return object;
  }

  /** Returns the first items of an array. Only their kinds matter. */
  private sample(open: number): JsonValue[] {
    const { bytes } = this;
    const items: JsonValue[] = [];
    for (let at = this.next(open + 1); bytes[at] !== CLOSE_ARRAY && items.length < SAMPLE_ITEMS; ) {
      if (bytes[at] === OPEN_OBJECT) items.push(new Map());
      else items.push(bytes[at] === OPEN_ARRAY ? [] : null);
      at = this.next(skipValue(bytes, at, bytes.length, this.stack));
    }
    return items;
  }

  /** Skips white space and a comma. */
  private next(from: number): number {
    const { bytes } = this;
    const at = skipSpace(bytes, from, bytes.length);
    return bytes[at] === COMMA ? skipSpace(bytes, at + 1, bytes.length) : at;
  }
}
