import { isJsonObject, JsonNumber, type JsonValue, jsonEquals, writeJson } from "@mqb/json";
import { followsUrls, type HttpClient, nextCursor } from "@mqb/net/http-client";
import {
  batchOf,
  type ConnectorContext,
  type CursorReader,
  checkpointKey,
  cursorSource,
  errors,
  Message,
  type Page,
  type Source,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import { addressOf, isCopyPosition, isRoutePosition } from "@mqb/sdk/commands";
import { readBase64 } from "@mqb/sdk/tables";
import { checkpointErrors, joinPosition, splitPosition } from "@mqb/sdk/unstable";
import type { Api } from "./api.ts";
import type { Read } from "./config.ts";
import { advance, cursorOf, END, formatPosition, invalidResponse, isCounting, readRequest } from "./cursor.ts";
import { arrayAt, at, numberOf, textOf, tryParse } from "./json.ts";
import { whyPartial } from "./partial-results.ts";
import { StreamReader } from "./stream.ts";
import { VectorReader } from "./vectors.ts";

/** A filtered scan can return empty pages before its end, but a feed can return them forever. */
const MAX_EMPTY_PAGES = 100;

/** Returns `true`, or why a dry run may not send the requests. */
export function isReadOnly({ read }: Api): true | string {
  const method = read?.method?.toUpperCase() ?? (read?.body == null ? "GET" : "POST");
  if (read?.stream === "ndjson" && !`${read.path}${read.body}`.includes("{cursor}"))
    return "a stream without a cursor cannot be read again";
  return (
    method === "GET" ||
    read?.safe === true ||
    `a ${method} request may change data; if it does not, set read.safe: true`
  );
}

/** Reads pages or a stream from a cursor. */
export const source: Source<Api, HttpClient> = cursorSource<Api, HttpClient>({
  capabilities({ read }) {
    const advances = read?.cursor_id != null && read.checkpoint_store != null;
    if (!read?.stream) return { advances };
    const resumes = read.stream === "sse" || `${read.path}${read.body}`.includes("{cursor}");
    return { advances, bounded: false, redelivery: resumes ? "durable" : "none" };
  },
  hints: ({ read }) =>
    read?.cursor_id != null && read.checkpoint_store != null
      ? { scaling: "standby", checkpointStore: read.checkpoint_store }
      : {},
  checkpoint({ url, read }, context) {
    if (read?.cursor_id == null || read.checkpoint_store == null) return undefined;
    const store = read.checkpoint_store;
    const { server } = addressOf(url, 80, 443);
    // mq-bridge's key has the host as it is written.
    const isDerived = isCopyPosition(read.cursor_id) || isRoutePosition(read.cursor_id);
    const name = (isDerived ? "" : new URL(url).hostname) + read.path.replace(/\?.*/s, "");
    const key = checkpointKey(name, read.cursor_id);
    const parse = (text: string): string => {
      const cursor = at(tryParse(text), "/at");
      if (cursor !== undefined || text === END) return cursor === undefined ? END : formatPosition(cursor);
      throw checkpointErrors.INVALID({ id: key, reason: 'expected {"at": CURSOR} or "end"' });
    };
    const open = async () =>
      stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: "http_bulk" }));
    return storedCheckpoint({ key, source: `http_bulk:${name}`, location: server, parse, open }, () =>
      context.clock.now(),
    );
  },
  async open(context) {
    const read = context.config.read!;
    if (context.config.product?.total && !context.drain) {
      context.log.warn(
        `${context.target} has no change feed: the route misses updates, and new documents that take the place of deleted ones; to get those, copy the whole index on a schedule`,
      );
    }

    const reader = read.stream ? new StreamReader(read, context) : new PageReader(read, context);
    return Object.assign(reader, {
      intervalMs: read.polling_interval_ms,
      maxIntervalMs: read.max_polling_interval_ms ?? undefined,
    });
  },
});

interface FetchedPage {
  readonly cursor: JsonValue;
  readonly items: readonly JsonValue[];
  readonly next: string;
  /** The number of documents in an index that is read by offset. */
  readonly total: number | undefined;
}

/**
 * Reads one page per request. The position is the only state that matters: `page` is a cache, which is used while the position
 * points into it, and is fetched again otherwise.
 *
 * A delete moves the later documents of an index to lower offsets. So the detail of such a position is the size that the
 * index had, and the reader steps back by as much as the index has shrunk.
 */
class PageReader implements CursorReader {
  private readonly rules: Read;
  private readonly context: ConnectorContext<Api, HttpClient>;
  private readonly vectors: VectorReader;
  /** Kept in case the server returns more items than a batch holds. */
  private page: FetchedPage | undefined;
  private emptyPages = 0;
  private finished = false;

  constructor(rules: Read, context: ConnectorContext<Api, HttpClient>) {
    this.rules = rules;
    this.context = context;
    const { product } = context.config;
    this.vectors = new VectorReader(
      context.client,
      context.clock,
      product?.omitsVectors ? undefined : product?.vectors,
    );
  }

  async read(previous: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { value: after, detail: previousTotal } = previous === undefined ? {} : splitPosition(previous);
    this.finished = after === END;
    if (this.finished) return undefined;
    if (this.emptyPages >= (this.context.drain ? MAX_EMPTY_PAGES : 1)) {
      this.emptyPages = 0;
      return undefined;
    }
    const cursor = cursorOf(after, this.rules);
    const cached = this.page && jsonEquals(this.page.cursor, cursor) ? this.page : undefined;
    const start = (cached && numberOf(at(tryParse(after ?? ""), "/offset"))) || 0;
    const { items, next, total } = (this.page = cached && start > 0 ? cached : await this.fetch(cursor, max, signal));
    const withTotal = (position: string): string => joinPosition(position, total?.toString());

    const deleted = total === undefined ? 0 : Number(previousTotal ?? total) - total;
    if (deleted > 0) {
      const { log, target } = this.context;
      log.warn(`${deleted} document(s) were deleted from ${target}; as many are read again, so that none is skipped`);
      const offset = Math.max(0, (numberOf(cursor) ?? 0) - deleted);
      return { batch: batchOf([]), position: withTotal(formatPosition(JsonNumber.of(offset))) };
    }

    if (next === formatPosition(cursor)) {
      if (items.length === 0) return undefined;
      throw this.invalid("the cursor did not advance");
    }
    this.emptyPages = items.length === 0 ? this.emptyPages + 1 : 0;
    const batch = batchOf(items.slice(start, start + max).map((item) => new Message(this.payloadOf(item))));
    const position = withTotal(start + max < items.length ? formatPosition(cursor, start + max) : next);
    // Any other cursor may not distinguish the items of a page.
    if (!isCounting(this.rules)) return { batch, position };
    const positionBefore = (index: number): string =>
      withTotal(formatPosition(advance(cursor, start + index, undefined, this.rules, this.context.target)));
    return { batch, position, positionBefore };
  }

  isFinished(): boolean {
    return this.finished;
  }

  private async fetch(cursor: JsonValue, limit: number, signal: AbortSignal): Promise<FetchedPage> {
    const { rules } = this;
    const { client, target } = this.context;
    const request = readRequest(rules, cursor, limit);
    const link = followsUrls(rules.cursor ?? {}) && cursor !== null && { path: textOf(cursor), isAbsolute: true };
    const response = await this.vectors.request({ ...request, ...link, signal });
    if (response.status >= 300) throw client.errorFor(response);
    const json = tryParse(response.body);
    if (json === undefined) throw errors.UNAVAILABLE({ target, reason: "the response is not JSON" });
    const partial = whyPartial(json);
    if (partial) throw errors.UNAVAILABLE({ target, reason: partial });
    const items = arrayAt(json, rules.items);
    if (!items) throw this.invalid(`the response has no array at "${rules.items}"`);
    const url = client.url.origin + (link ? link.path : client.url.pathname.replace(/\/+$/, "") + request.path);
    const page = { url, cursor, headers: response.headers, json, count: items.length, last: items.at(-1) };
    const next = nextCursor(rules.cursor ?? {}, page, (reason) => this.invalid(reason));
    const pointer = this.context.config.product?.total;
    const total = pointer === undefined ? undefined : numberOf(at(json, pointer));
    return { cursor, items, total, next: next === undefined ? END : formatPosition(next) };
  }

  private payloadOf(item: JsonValue): Uint8Array {
    const { payload, payload_encoding: encoding } = this.rules;
    if (payload == null) return writeJson(isJsonObject(item) ? this.vectors.withoutGenerated(item) : item);
    const value = at(item, payload);
    if (value === undefined) throw this.invalid(`an item has no payload at "${payload}"`);
    if (encoding !== "base64") return Buffer.from(textOf(value));
    const bytes = typeof value === "string" ? readBase64(value) : undefined;
    if (bytes) return bytes;
    throw this.invalid(`the payload of an item at "${payload}" is not base64`);
  }

  private invalid(reason: string): Error {
    return invalidResponse(this.context.target, reason);
  }
}
