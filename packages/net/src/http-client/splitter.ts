import { createParser, type EventSourceMessage } from "eventsource-parser";
import { Body } from "../body.ts";

/** How a streamed body is split into items. */
export type StreamFormat = "ndjson" | "sse" | "raw_chunks";

export interface StreamItem {
  readonly payload: Buffer;
  /** The type and id of a server-sent event. */
  readonly event?: string;
  readonly id?: string;
}

const NDJSON = /^application\/(x-)?(ndjson|jsonl|json-?lines)$/;

export function formatOfStream(contentType: string | undefined): StreamFormat {
  const type = (contentType ?? "").split(";")[0]!.trim().toLowerCase();
  if (type === "text/event-stream") return "sse";
  return NDJSON.test(type) ? "ndjson" : "raw_chunks";
}

export class ItemTooLarge extends Error {
  /** The valid items that precede it in the same chunk. */
  readonly before: readonly StreamItem[];

  constructor(what: string, limit: number, before: readonly StreamItem[]) {
    super(`${what} is larger than ${limit} bytes`);
    this.before = before;
  }
}

/**
 * Splits a body into items. Buffers at most `limit` bytes of an incomplete item, and throws `ItemTooLarge` beyond that.
 */
export interface Splitter {
  /** The approximate memory of the incomplete item in bytes. */
  readonly buffered: number;
  push(chunk: Buffer): StreamItem[];
  /** Returns the remaining items at the end of the body. */
  end(): StreamItem[];
}

export interface SplitOptions {
  /** An event without an `id` field gets the last id of the stream, as in a browser. Default: true. */
  readonly inheritsId?: boolean;
}

export function createSplitter(format: StreamFormat, limit: number, options: SplitOptions = {}): Splitter {
  if (format === "raw_chunks") return { buffered: 0, push: (payload) => [{ payload }], end: () => [] };
  return format === "ndjson" ? new LineSplitter(limit) : new EventSplitter(limit, options.inheritsId ?? true);
}

const LF = 0x0a;
const CR = 0x0d;
const COLON = 0x3a;
/** The approximate memory of a line of an event without its text. */
const LINE_OVERHEAD_BYTES = 32;

/** The start of a line whose end has not arrived. */
class PartialLine {
  private parts: Body | undefined;

  get length(): number {
    return this.parts?.size ?? 0;
  }

  add(part: Buffer): void {
    // The first part is copied, because it would retain the rest of its chunk.
    const owned = this.parts ? part : Buffer.from(part);
    (this.parts ??= new Body()).add(owned);
  }

  /** Appends `end`, returns the complete line and resets the buffer. */
  take(end: Buffer): Buffer {
    const { parts } = this;
    if (!parts) return end;
    this.parts = undefined;
    parts.add(end);
    return parts.toBuffer();
  }
}

const EMPTY = Buffer.alloc(0);

/** Splits lines, and skips empty ones. */
class LineSplitter implements Splitter {
  private readonly limit: number;
  private readonly rest = new PartialLine();

  constructor(limit: number) {
    this.limit = limit;
  }

  get buffered(): number {
    return this.rest.length;
  }

  push(chunk: Buffer): StreamItem[] {
    const items: StreamItem[] = [];
    let from = 0;
    for (let at = chunk.indexOf(LF); at >= 0; at = chunk.indexOf(LF, from)) {
      this.take(chunk.subarray(from, at), items);
      from = at + 1;
    }
    this.check(chunk.length - from, items);
    if (from < chunk.length) this.rest.add(chunk.subarray(from));
    return items;
  }

  end(): StreamItem[] {
    const items: StreamItem[] = [];
    this.take(EMPTY, items);
    return items;
  }

  private check(length: number, before: StreamItem[]): void {
    if (this.rest.length + length > this.limit) throw new ItemTooLarge("an item", this.limit, before);
  }

  private take(end: Buffer, items: StreamItem[]): void {
    this.check(end.length, items);
    const line = this.rest.take(end);
    const payload = line.at(-1) === CR ? line.subarray(0, -1) : line;
    if (payload.length > 0) items.push({ payload });
  }
}

/**
 * Parses server-sent events. Unlike the standard, `end` delivers an unterminated final event. The library gets only complete
 * lines, because it neither limits nor reports what it buffers, and scans an incomplete line again for every chunk.
 */
class EventSplitter implements Splitter {
  private readonly limit: number;
  private readonly inheritsId: boolean;
  private readonly rest = new PartialLine();
  private readonly parser = createParser({ onEvent: (event) => (this.parsed = event) });
  private parsed: EventSourceMessage | undefined;
  /** The length of the data of the current event. */
  private size = 0;
  /** The approximate memory of the lines of the current event. */
  private heldBytes = 0;
  private id: string | undefined;
  private hasStarted = false;
  private afterCr = false;

  constructor(limit: number, inheritsId: boolean) {
    this.limit = limit;
    this.inheritsId = inheritsId;
  }

  get buffered(): number {
    return this.rest.length + this.heldBytes + (this.id?.length ?? 0);
  }

  push(chunk: Buffer): StreamItem[] {
    const items: StreamItem[] = [];
    if (chunk.length === 0) return items;
    let from = this.afterCr && chunk[0] === LF ? 1 : 0;
    this.afterCr = false;
    for (let at = from; at < chunk.length; at++) {
      if (chunk[at] !== LF && chunk[at] !== CR) continue;
      this.line(this.rest.take(chunk.subarray(from, at)), items);
      if (chunk[at] === CR && chunk[at + 1] === LF) at++;
      else this.afterCr = chunk[at] === CR && at === chunk.length - 1;
      from = at + 1;
    }
    if (this.rest.length + chunk.length - from + this.size > this.limit) throw this.tooLarge(items);
    if (from < chunk.length) this.rest.add(chunk.subarray(from));
    return items;
  }

  end(): StreamItem[] {
    const items: StreamItem[] = [];
    if (this.rest.length > 0) this.line(this.rest.take(EMPTY), items);
    this.dispatch(items);
    return items;
  }

  private line(bytes: Buffer, items: StreamItem[]): void {
    if (bytes.length === 0) {
      this.dispatch(items);
      return;
    }
    const text = this.hasStarted ? bytes.toString() : bytes.toString().replace(/^\ufeff/, "");
    this.hasStarted = true;
    // Keep-alive comments never count toward the memory of an event.
    if (bytes[0] === COLON) return;
    if (text.startsWith("data")) this.size += Math.max(1, text.length - "data:".length);
    if (this.size > this.limit) throw this.tooLarge(items);
    this.heldBytes += text.length + LINE_OVERHEAD_BYTES;
    this.parser.feed(`${text}\n`);
  }

  private dispatch(items: StreamItem[]): void {
    // An added empty data line makes the library report the id of a block without data, too.
    this.parser.feed("data\n\n");
    const { data, event, id } = this.parsed!;
    this.id = this.inheritsId ? (id ?? this.id) : id;
    if (data !== "") {
      items.push({
        payload: Buffer.from(data.slice(0, -1)),
        ...(event !== undefined && { event }),
        ...(this.id !== undefined && { id: this.id }),
      });
    }
    this.parsed = undefined;
    this.size = 0;
    this.heldBytes = 0;
  }

  private tooLarge(before: StreamItem[]): ItemTooLarge {
    return new ItemTooLarge("an event", this.limit, before);
  }
}
