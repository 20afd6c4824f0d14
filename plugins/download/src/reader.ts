import { findRecords, type Leaf, leavesOf, StreamedFile, withOrigin } from "@mqb/dataset";
import { isJsonArray, isJsonObject, type JsonValue, parseJson, tryParse, writeJson } from "@mqb/json";
import { textOf, valueAt } from "@mqb/net/http-client";
import {
  batchOf,
  codeOf,
  describeError,
  errors,
  kindOf,
  Message,
  type MessageBatch,
  onAbort,
  type OpenContext,
  sleep,
} from "@mqb/sdk";
import type { ScanPage, ScanReader, TableDescription } from "@mqb/sdk/tables";
import type { DownloadConfig } from "./config.ts";
import { reportedError } from "./envelope.ts";
import { eventsOf } from "./events.ts";
import { formatOf, textAtStart } from "./format.ts";
import type { PageRequest } from "./page-request.ts";
import { hasNextUrl, isPage, type PageSigns, signsOf, signsOfRecord } from "./page-signs.ts";
import { Pager } from "./pager.ts";
import { firstRequest, Requests, type Response } from "./requests.ts";

const BATCH_RECORDS = 4096;
/** The records at the start of a page that show whether it repeats the one before. */
const COMPARED_RECORDS = 20;
const RECONNECT_MS = 1000;
const UNDESCRIBED: TableDescription = { columns: [], primaryKey: [], partial: true };
const READ_OPTIONS = { compression: "none", on_oversize: "fail" } as const;

/** One response whose format is known. */
interface Page {
  readonly response: Response;
  readonly description: TableDescription;
  readonly batches: AsyncIterable<MessageBatch> | Iterable<MessageBatch>;
  /** The response, if it is one JSON value that contains the records. */
  readonly json?: JsonValue;
  /** `undefined` for an event stream, which has no pages. */
  readonly signs: PageSigns | undefined;
  /** The response is a sequence of lines or events, which may never end. */
  readonly isStream?: boolean;
}

/**
 * Reads a file, a stream, or the pages of an API. `prepare` requests the first page and `run` the others; `file` is the body
 * of the current one. Unless the response is a stream, the first batch is delivered only after the next batch or the end
 * was read, so that paging which fails on the first page delivers nothing. Each poll or reconnect has a new `pager`.
 */
export class Download implements ScanReader {
  readonly target: string;
  private pollError: unknown;
  private readonly config: DownloadConfig;
  private readonly context: OpenContext;
  private readonly closing = new AbortController();
  private readonly requests: Requests;
  private pager!: Pager;
  private lastEventId: string | undefined;
  private first!: Page;
  private file: StreamedFile | undefined;
  /** Where the first page had its records, and its other keys. */
  private envelope: { readonly pointer: string; readonly keys: ReadonlySet<string> } | undefined;
  private delivered = 0;

  private constructor(config: DownloadConfig, context: OpenContext) {
    this.config = config;
    this.context = context;
    this.requests = new Requests(config, context, this.closing.signal);
    this.target = this.requests.target.display;
  }

  static async prepare(config: DownloadConfig, context: OpenContext): Promise<Download> {
    const download = new Download(config, context);
    const removeListener = onAbort(context.signal, () => download.closing.abort());
    try {
      const { isStream } = (download.first = await download.start());
      if (config.reconnect === true && !isStream && config.polling_interval_ms == null)
        throw errors.INVALID_CONFIG(
          { target: download.target, reason: "the response is not a stream that can be followed" },
          {
            hint: "add polling_interval_ms=60000 to the URL to request it every minute, or listen=true to receive requests",
          },
        );
      return download;
    } catch (error) {
      await download.close();
      throw error;
    } finally {
      removeListener();
    }
  }

  get retriedError(): unknown {
    return this.pollError ?? this.requests.retriedError;
  }

  async describe(): Promise<TableDescription> {
    return this.first.description;
  }

  async run(onPage: (page: ScanPage) => Promise<void>, signal: AbortSignal): Promise<void> {
    const { config, context } = this;
    const delayMs = config.polling_interval_ms ?? (config.reconnect && this.first.isStream ? RECONNECT_MS : undefined);
    if (delayMs === undefined || context.drain) return this.readOnce(onPage);
    let first: Page | undefined = this.first;
    do {
      try {
        const page = first ?? (await this.start());
        this.pollError = undefined;
        await this.read(page, onPage);
      } catch (error) {
        if (signal.aborted || kindOf(error, "connection") === "permanent") throw error;
        this.pollError = error;
        context.log.warn(`${describeError(error)}; requesting it again`);
      }
      first = undefined;
    } while (await sleep(context.clock, delayMs, signal));
  }

  details(): Record<string, unknown> {
    return { pages: this.pager.pages };
  }

  async close(): Promise<void> {
    this.closing.abort();
    await Promise.all([this.file?.close(), this.requests.close()]);
  }

  private async readOnce(onPage: (page: ScanPage) => Promise<void>): Promise<void> {
    try {
      await this.read(this.first, onPage);
    } catch (cause) {
      if (this.delivered === 0 || kindOf(cause, "connection") === "permanent") throw cause;
      const failure = { target: this.target, reason: `the download failed after ${this.delivered} records` };
      const hint = this.first.isStream ? "; --follow reconnects to a stream" : "";
      throw errors.INVALID_RESPONSE(failure, { cause, hint: `run the copy again into an empty target${hint}` });
    }
  }

  private async read(first: Page, onPage: (page: ScanPage) => Promise<void>): Promise<void> {
    let held: MessageBatch | undefined;
    const deliver = async (batch: MessageBatch | undefined): Promise<void> => {
      if (!batch) return;
      this.delivered += batch.length;
      if (first.isStream) this.lastEventId = batch.metadata(batch.length - 1).get("sse_id") ?? this.lastEventId;
      await onPage({ length: batch.length, slice: (start, end) => sliceOf(batch, start, end) });
    };
    for await (const batch of this.batches(first)) {
      if (this.delivered > 0 || first.isStream) await deliver(batch);
      else if (held) for (const each of [held, batch]) await deliver(each);
      else held = batch;
    }
    if (this.delivered === 0) await deliver(held);
  }

  private async start(): Promise<Page> {
    const { config, context, lastEventId } = this;
    const headers = lastEventId ? { "last-event-id": Buffer.from(lastEventId).toString("latin1") } : {};
    const request = { ...(await firstRequest(config, context.baseDir)), headers };
    this.pager = new Pager(config, request, this.target, context.log);
    return this.fetch(request);
  }

  private async *batches(first: Page): AsyncGenerator<MessageBatch> {
    const { pager } = this;
    let previous: readonly string[] = [];
    for (let page: Page | undefined = first; page; page = await this.fetchNext()) {
      const { response, json, signs } = page;
      let count = 0;
      let isRepeat = false;
      let last: Uint8Array | undefined;
      for await (const batch of page.batches) {
        const identities: readonly string[] = count === 0 ? identitiesOf(batch) : previous;
        isRepeat = count === 0 && pager.param !== undefined && repeats(identities, previous, pager.pages === 1);
        if (isRepeat) break;
        previous = identities;
        count += batch.length;
        last = Buffer.from(batch.payload(batch.length - 1));
        yield batch;
      }
      const { url, headers } = response;
      if (isRepeat) pager.skipRepeat();
      else if (!signs || !pager.next({ url, headers, json, signs, count, last: last && tryParse(last) })) return;
    }
  }

  /** Returns `undefined` if the page before was the last one. */
  private async fetchNext(): Promise<Page | undefined> {
    try {
      return await this.fetch(this.pager.request);
    } catch (error) {
      if (this.pager.isSpeculative && codeOf(error) === errors.NOT_FOUND.code) return undefined;
      throw error;
    }
  }

  private async fetch(request: PageRequest): Promise<Page> {
    const { config, context, requests, target } = this;
    await this.file?.close();
    const response = await requests.send(request);
    if (config.format == null && /^text\/event-stream/i.test(response.headers["content-type"] ?? "")) {
      const batches = eventsOf(requests.bytesOf(response), config.max_message_bytes);
      return { response, description: UNDESCRIBED, batches, signs: undefined, isStream: true };
    }
    const name = this.pager.pages === 0 ? target : `page ${this.pager.pages + 1} of ${target}`;
    const file = (this.file = await StreamedFile.open(name, requests.bytesOf(response)));
    const options = {
      ...READ_OPTIONS,
      max_message_bytes: config.max_message_bytes,
      ...formatOf(config, response, file.head, target),
    };
    const decoded = await file.decode(options, context, BATCH_RECORDS, this.closing.signal);
    const batches = (async function* () {
      for await (const { batch } of decoded.batches) yield batch;
    })();
    const page = {
      response,
      description: decoded.description,
      batches,
      signs: signsOf([], response.headers, request),
    };
    const isEndless = response.headers["content-length"] === undefined;
    if (options.format !== "json_array") {
      if (config.records_at) throw errors.INVALID_CONFIG({ target, reason: "records_at needs a JSON response" });
      return { ...page, isStream: isEndless && options.format === "raw" };
    }
    const isArray = textAtStart(file.head).startsWith("[");
    if (isArray && !config.records_at) return page;
    // Several objects in a row are records, as in JSON Lines.
    const read: MessageBatch[] = [];
    const count = (): number => read.reduce((sum, { length }) => sum + length, 0);
    for (let next = await batches.next(); !next.done; next = await batches.next()) {
      read.push(next.value);
      if (!isArray && count() > 1) return { ...page, batches: concat(read, batches), isStream: isEndless };
    }
    const values = read.flatMap((batch) => Array.from(batch, ({ payload }) => parseJson(payload)));
    if (values.length === 0) return { ...page, batches: [] };

    const json = isArray ? values : values[0]!;
    const leaves = isJsonObject(json) ? leavesOf(json) : [];
    const unwrapped = this.unwrap(response, json, leaves, name);
    if (unwrapped) return unwrapped;

    // Counting ends at a page without records, which would never come.
    if (this.pager.counts && config.max_pages == null) {
      const reason = "page_param and offset_param need an array of records";
      throw errors.INVALID_CONFIG({ target, reason }, { hint: "set records_at=/PATH, or max_pages" });
    }
    return { ...page, batches: read, json, signs: signsOfRecord(leaves, response.headers, request) };
  }

  /** Returns `undefined` if `json` is itself a record. */
  private unwrap(response: Response, json: JsonValue, leaves: readonly Leaf[], name: string): Page | undefined {
    const { config, target, pager } = this;
    if (config.records_at === "") return undefined;
    const error = isJsonObject(json) && reportedError(json);
    if (error)
      throw errors.INVALID_RESPONSE(
        { target, reason: `it reports an error: ${error}` },
        { hint: "check the URL and the credentials; records_at= copies the response as one record" },
      );

    const signs = signsOf(leaves, response.headers, pager.request);
    const keys = isJsonObject(json) ? [...json.keys()] : [];
    const isPaged = (pager.param ?? config.max_pages) != null || isPage(leaves, response.headers);
    const found = findRecords(isPaged ? leaves.filter((leaf) => !hasNextUrl(leaf)) : leaves, isPaged);
    const choices = found.pointers.map((pointer) => `records_at=${pointer}`).join(" or ");
    const pointer = this.envelope?.pointer ?? config.records_at ?? (found.isCertain ? found.pointers[0] : null);
    if (pointer === undefined) return undefined;
    // Some APIs omit an empty array.
    const isEmpty = this.envelope !== undefined && keys.every((key) => this.envelope!.keys.has(key));
    const records = pointer === null ? undefined : (valueAt(json, pointer) ?? (isEmpty ? [] : undefined));
    if (pointer === null || !isJsonArray(records)) {
      const reason =
        pointer === null
          ? "it is unclear which part of the response has the records"
          : `the response has no array at "${pointer}"`;
      const hint = `add ${choices || "records_at=/PATH"} to the URL, or records_at= to copy the whole object as one record`;
      throw errors.INVALID_RESPONSE({ target: name, reason }, { hint });
    }
    this.envelope ??= { pointer, keys: new Set(keys) };
    const batch = withOrigin(batchOf(records.map((record) => new Message(writeJson(record)))), name, 0, false);
    return { response, description: UNDESCRIBED, batches: batch.length > 0 ? [batch] : [], json, signs };
  }
}

async function* concat<Item>(first: Iterable<Item>, rest: AsyncIterable<Item>): AsyncGenerator<Item> {
  yield* first;
  yield* rest;
}

/** @param isSecond The server may ignore the parameter, so the page may be the first one again, with a new or changed record. */
function repeats(page: readonly string[], previous: readonly string[], isSecond: boolean): boolean {
  if (page[0] === previous[0]) return true;
  return isSecond && new Set(page.filter((one) => previous.includes(one))).size * 2 > previous.length;
}

function identitiesOf(batch: MessageBatch): string[] {
  return Array.from({ length: Math.min(batch.length, COMPARED_RECORDS) }, (_, i) => identityOf(batch.payload(i)));
}

/** Two responses may have the same record with different counters or times. */
function identityOf(payload: Uint8Array): string {
  const id = valueAt(tryParse(payload), "/id");
  return id == null ? Buffer.from(payload).toString("latin1") : textOf(id);
}

function sliceOf(batch: MessageBatch, start: number, end: number): MessageBatch {
  if (end - start === batch.length) return batch;
  const slice = batch.select(Uint32Array.from({ length: end - start }, (_, index) => start + index));
  slice.locate = (index) => batch.locate!(start + index);
  return slice;
}
