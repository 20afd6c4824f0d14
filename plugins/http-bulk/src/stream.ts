import type { JsonValue } from "@mqb/json";
import { createSplitter, type HttpClient, type HttpStream, type Splitter, type StreamItem } from "@mqb/net/http-client";
import { batchOf, type ConnectorContext, type CursorReader, errors, Message, type Page, withTimeout } from "@mqb/sdk";
import type { Api } from "./api.ts";
import type { Read } from "./config.ts";
import { advance, cursorOf, formatPosition, invalidResponse, readRequest } from "./cursor.ts";
import { textOf, tryParse } from "./json.ts";

const MAX_ITEM_BYTES = 64 * 1024 * 1024;
/** Without `request_timeout_ms`. An idle stream cannot be told from a dead one, except by opening it again. */
const SILENCE_MS = 60_000;
const SILENT = new Error("the stream is silent");

interface Connection {
  readonly body: HttpStream["body"];
  readonly chunks: AsyncIterator<Buffer, undefined>;
  readonly splitter: Splitter;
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
    for (;;) {
      try {
        return await this.readPage(after, max, signal);
      } catch (error) {
        if (error !== SILENT) throw error;
        this.close();
      }
    }
  }

  private async readPage(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { client, clock, config } = this.context;
    const { rewinds } = this;
    const cursor = cursorOf(after, this.rules);
    const connection = (this.connection ??= await this.connect(cursor, signal));
    if (rewinds !== this.rewinds) return void this.close();
    while (connection.pending.length === 0 && !connection.ended) {
      const next = connection.chunks.next().catch((error: unknown) => {
        throw client.classify(error);
      });
      const { value } = await (config.request_timeout_ms == null
        ? withTimeout(clock, SILENCE_MS, next, () => SILENT)
        : next);
      connection.ended = value === undefined;
      connection.pending = this.split(connection.splitter, value).map(toMessage);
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

  /** `chunk` is `undefined` at the end of the response. */
  private split(splitter: Splitter, chunk: Buffer | undefined): StreamItem[] {
    try {
      if (chunk) return splitter.push(chunk);
      // An unterminated event may be truncated. The server sends it again after the reconnect.
      return this.rules.stream === "sse" ? [] : splitter.end();
    } catch {
      throw invalidResponse(this.context.target, "a line or event exceeds 64 MiB");
    }
  }

  private cursorAfter(cursor: JsonValue, messages: readonly Message[]): JsonValue {
    if (this.usesEventIds)
      return messages.findLast(({ metadata }) => metadata.has("sse_id"))?.metadata.get("sse_id") ?? cursor;
    return advance(cursor, messages.length, tryParse(messages.at(-1)!.payload), this.rules, this.context.target);
  }

  private async connect(cursor: JsonValue, signal: AbortSignal): Promise<Connection> {
    const { client, clock, config, target } = this.context;
    const isSse = this.rules.stream === "sse";
    const request = readRequest(this.rules, cursor, 0);
    const lastId = this.usesEventIds && cursor !== null && Buffer.from(textOf(cursor)).toString("latin1");
    const headers = {
      ...request.headers,
      ...(isSse && { accept: "text/event-stream" }),
      ...(lastId && { "last-event-id": lastId }),
    };
    const opening = client.stream({ ...request, headers, signal, timeoutMs: config.request_timeout_ms ?? 0 });
    const timeout = () => errors.TIMEOUT({ target, reason: `no response for ${SILENCE_MS} ms` });
    const response = await (config.request_timeout_ms == null
      ? withTimeout(clock, SILENCE_MS, opening, timeout)
      : opening);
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
      splitter: createSplitter(isSse ? "sse" : "ndjson", MAX_ITEM_BYTES, { inheritsId: false }),
      pending: [],
      ended: false,
    };
  }
}

function toMessage({ payload, id, event }: StreamItem): Message {
  if (!id && !event) return new Message(payload);
  return new Message(
    payload,
    new Map(Object.entries({ ...(id && { sse_id: id }), ...(event && { sse_event: event }) })),
  );
}
