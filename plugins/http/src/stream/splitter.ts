import { GrowingBuffer } from "@mqb/sdk/unstable";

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

export function createSplitter(format: StreamFormat, limit: number): Splitter {
  if (format === "raw_chunks") return { buffered: 0, push: (payload) => [{ payload }], end: () => [] };
  return format === "ndjson" ? new LineSplitter(limit) : new EventSplitter(limit);
}

const LF = 10;
const CR = 13;
/** The approximate memory of a `data` line without its text. */
const LINE_OVERHEAD_BYTES = 32;

/** An incomplete item. It is copied into one buffer, because a body may arrive byte by byte. */
class PartialItem {
  private buffer: GrowingBuffer | undefined;

  get length(): number {
    return this.buffer?.length ?? 0;
  }

  add(part: Buffer): void {
    (this.buffer ??= new GrowingBuffer(2 * part.length)).put(part);
  }

  /** Appends `end`, returns the complete item and resets the buffer. */
  take(end: Buffer): Buffer {
    if (!this.buffer) return end;
    this.buffer.put(end);
    const item = this.buffer.written();
    this.buffer = undefined;
    return item;
  }
}

const EMPTY = Buffer.alloc(0);

/** Splits lines, and skips empty ones. */
class LineSplitter implements Splitter {
  private readonly limit: number;
  private readonly rest = new PartialItem();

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

/** Parses server-sent events. Unlike the standard, it also delivers an unterminated final event. */
class EventSplitter implements Splitter {
  private readonly limit: number;
  private readonly rest = new PartialItem();
  private data: string[] = [];
  private size = 0;
  private event = "";
  private id: string | undefined;
  private hasStarted = false;
  private afterCr = false;

  constructor(limit: number) {
    this.limit = limit;
  }

  get buffered(): number {
    const fields = this.event.length + (this.id?.length ?? 0);
    return this.rest.length + this.size + fields + this.data.length * LINE_OVERHEAD_BYTES;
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
    let text = bytes.toString("utf8");
    if (!this.hasStarted) text = text.replace(/^\ufeff/, "");
    this.hasStarted = true;
    const colon = text.indexOf(":");
    if (colon === 0) return;
    const field = colon < 0 ? text : text.slice(0, colon);
    const value = colon < 0 ? "" : text.slice(colon + (text[colon + 1] === " " ? 2 : 1));
    if (field === "data") {
      this.data.push(value);
      this.size += value.length + 1;
      if (this.size > this.limit) throw this.tooLarge(items);
    } else if (field === "event") this.event = value;
    else if (field === "id" && !value.includes("\0")) this.id = value;
  }

  private dispatch(items: StreamItem[]): void {
    if (this.data.length > 0) {
      items.push({
        payload: Buffer.from(this.data.join("\n")),
        ...(this.event !== "" && { event: this.event }),
        ...(this.id !== undefined && { id: this.id }),
      });
    }
    this.data = [];
    this.size = 0;
    this.event = "";
  }

  private tooLarge(before: StreamItem[]): ItemTooLarge {
    return new ItemTooLarge("an event", this.limit, before);
  }
}
