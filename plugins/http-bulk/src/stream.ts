import type { JsonValue } from "@mqb/json";
import type { HttpClient, HttpStream } from "@mqb/net/http-client";
import { batchOf, type ConnectorContext, type CursorReader, errors, Message, type Page } from "@mqb/sdk";
import { createParser } from "eventsource-parser";
import type { Api } from "./api.ts";
import type { Read } from "./config.ts";
import { advance, cursorOf, formatPosition, readRequest } from "./cursor.ts";
import { readErrors } from "./errors.ts";
import { textOf, tryParse } from "./json.ts";

const MAX_ITEM_BYTES = 64 * 1024 * 1024;

/** Converts the next chunk of a response to messages. `undefined` marks the end of the response. */
type Parser = (chunk: Buffer | undefined) => Message[];

interface Connection {
  readonly body: HttpStream["body"];
  readonly chunks: AsyncIterator<Buffer, undefined>;
  readonly parse: Parser;
  pending: Message[];
  ended: boolean;
}

/** Reads server-sent events or NDJSON. After a nack or the end of the response, it reconnects from the cursor. */
export class StreamReader implements CursorReader {
  private readonly rules: Read;
  private readonly context: ConnectorContext<Api, HttpClient>;
  private connection: Connection | undefined;
  private pages = 0;
  private rewinds = 0;

  constructor(rules: Read, context: ConnectorContext<Api, HttpClient>) {
    this.rules = rules;
    this.context = context;
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { client, target } = this.context;
    const { rewinds } = this;
    const cursor = cursorOf(after, this.rules);
    const connection = (this.connection ??= await this.connect(cursor, signal));
    if (rewinds !== this.rewinds) return void this.close();
    for (let size = 0; connection.pending.length === 0 && !connection.ended; ) {
      if (size > MAX_ITEM_BYTES)
        throw readErrors.INVALID_RESPONSE({ target, reason: "a line or event exceeds 64 MiB" });
      const { value } = await connection.chunks.next().catch((error: unknown) => {
        throw client.classify(error);
      });
      connection.ended = value === undefined;
      connection.pending = connection.parse(value);
      // A chunk of keep-alive comments or blank lines is not part of an item.
      const isKeepAlive =
        size === 0 && value?.at(-1) === 0x0a && /^(?:(?::[^\n]*|\r?)\n)+$/.test(value.toString("latin1"));
      if (!isKeepAlive) size += value?.length ?? 0;
    }
    const messages = connection.pending.splice(0, max);
    if (messages.length === 0) return void this.close();
    return { batch: batchOf(messages), position: formatPosition(this.cursorAfter(cursor, messages), ++this.pages) };
  }

  onRewind(): void {
    this.rewinds += 1;
    this.close();
  }

  close(): void {
    this.connection?.body.destroy();
    this.connection = undefined;
  }

  private get usesEventIds(): boolean {
    return this.rules.stream === "sse" && this.rules.cursor?.item == null;
  }

  private cursorAfter(cursor: JsonValue, messages: readonly Message[]): JsonValue {
    if (this.usesEventIds)
      return messages.findLast(({ metadata }) => metadata.has("sse_id"))?.metadata.get("sse_id") ?? cursor;
    return advance(cursor, messages.length, tryParse(messages.at(-1)!.payload), this.rules, this.context.target);
  }

  private async connect(cursor: JsonValue, signal: AbortSignal): Promise<Connection> {
    const { client, config } = this.context;
    const isSse = this.rules.stream === "sse";
    const request = readRequest(this.rules, cursor, 0);
    const lastId = this.usesEventIds && cursor !== null && Buffer.from(textOf(cursor)).toString("latin1");
    const headers = {
      ...request.headers,
      ...(isSse && { accept: "text/event-stream" }),
      ...(lastId && { "last-event-id": lastId }),
    };
    const response = await client.stream({ ...request, headers, signal, timeoutMs: config.request_timeout_ms ?? 0 });
    if (response.status >= 300) throw client.errorFor(await client.read(response));
    const { body } = response;
    // A login page or an error document would otherwise be read as lines, or as a stream without events.
    const type = (isSse ? /^(?:text\/html|application\/json)\b/i : /^text\/html\b/i).exec(
      response.headers["content-type"] ?? "",
    );
    if (type) {
      body.on("error", () => {}).destroy();
      const reason = `the response is ${type[0]}, not ${this.rules.stream}`;
      throw errors.UNAVAILABLE({ target: client.target, reason }, { hint: "check url, read.path and the credentials" });
    }
    return {
      body,
      chunks: body[Symbol.asyncIterator](),
      parse: isSse ? eventParser() : lineParser(),
      pending: [],
      ended: false,
    };
  }
}

function eventParser(): Parser {
  const decoder = new TextDecoder();
  const messages: Message[] = [];
  const parser = createParser({
    onEvent({ id, event, data }) {
      const metadata = { ...(id && { sse_id: id }), ...(event && { sse_event: event }) };
      messages.push(new Message(data, new Map(Object.entries(metadata))));
    },
  });
  return (chunk) => {
    if (chunk) parser.feed(decoder.decode(chunk, { stream: true }));
    return messages.splice(0);
  };
}

function lineParser(): Parser {
  let partial: Buffer[] = [];
  return (chunk = Buffer.from("\n")) => {
    const messages: Message[] = [];
    let start = 0;
    for (let end = chunk.indexOf(0x0a); end >= 0; end = chunk.indexOf(0x0a, start)) {
      const line = Buffer.concat([...partial, chunk.subarray(start, end)]);
      const payload = line.at(-1) === 0x0d ? line.subarray(0, -1) : line;
      if (payload.length > 0) messages.push(new Message(payload));
      partial = [];
      start = end + 1;
    }
    if (start < chunk.length) partial.push(chunk.subarray(start));
    return messages;
  };
}
