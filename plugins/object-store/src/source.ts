import { compareKeys, ignoring, type ObjectInfo } from "@mqb/dataset";
import { formatOf, isEnvelope } from "@mqb/formats";
import {
  batchOf,
  type ConnectorContext,
  type CursorReader,
  checkpointErrors,
  checkpointKey,
  cursorSource,
  errors,
  isMqbError,
  type MessageBatch,
  type Page,
  stateStorage,
  storedCheckpoint,
  type TableDescription,
} from "@mqb/sdk";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { ObjectCodec } from "./convert.ts";
import { objectErrors } from "./errors.ts";
import { directoryOf } from "./location.ts";

/** The limits for joining objects into one batch. */
const FILL = { objects: 32, bytes: 1024 * 1024 };

/** The last key that was read completely, and the progress in a later object. */
interface Position {
  readonly after: string;
  readonly key?: string;
  readonly version?: string;
  readonly records?: number;
}

/** Progress follows the key on a second line, so that mq-bridge, which stores only the key, resumes at the same object. */
function formatPosition({ after, ...progress }: Position): string {
  return progress.key === undefined && !after.includes("\n{") ? after : `${after}\n${JSON.stringify(progress)}`;
}

function parsePosition(text = ""): Position {
  const split = text.lastIndexOf("\n{");
  if (split < 0) return { after: text };
  try {
    return { ...(JSON.parse(text.slice(split)) as object), after: text.slice(0, split) };
  } catch (cause) {
    throw checkpointErrors.INVALID({ id: "object_store", reason: "it is not an object key" }, { cause });
  }
}

export const source = cursorSource<Config, Client>({
  capabilities: ({ format, cursor_id, checkpoint_store }) => ({
    stableIds: format !== "parquet" && isEnvelope(formatOf(format)),
    metadataKeys: format !== "parquet" && isEnvelope(formatOf(format)) ? ["*"] : ["mq_bridge.*"],
    // A record that is not an envelope gets a new id.
    volatile: ["id"],
    advances: cursor_id != null && checkpoint_store != null,
  }),
  readOnly: true,
  hints: ({ cursor_id, checkpoint_store }) =>
    cursor_id != null && checkpoint_store != null ? { scaling: "standby" } : {},
  resume(written, id) {
    const { cursor_id: _id, checkpoint_store: store, ...rest } = written;
    if (id === undefined) return rest;
    if (store != null) return { cursor_id: id, ...written };
    const hint = "add ?checkpoint_store=file:///path/positions.json to the source";
    throw errors.INVALID_CONFIG({ target: "object_store", reason: "resuming requires checkpoint_store" }, { hint });
  },
  checkpoint({ url, cursor_id: id, checkpoint_store: store }, context) {
    if (id == null || store == null) return undefined;
    const open = async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: url }));
    return storedCheckpoint({ key: checkpointKey(url, id), source: "object_store", open }, () => context.clock.now());
  },
  async open(context, position) {
    const { bucket, location } = context.client;
    // A role that is limited to the prefix is denied the key of the same name.
    const named = location.prefix ? await bucket.stat(location.prefix, context.signal).catch(ignoring(403)) : undefined;
    const reader = new ObjectReader(context, named !== undefined && named.size > 0, position);
    await reader.checkAccess();
    return reader;
  },
});

/**
 * Reads objects in key order, one at a time.
 *
 * `pages` is the open pass over the listing, and continues from `position`; `ahead` holds at most one page or error that
 * was taken from it early. A read from any other position, as after a nack, discards both and starts a new pass.
 */
class ObjectReader implements CursorReader {
  readonly intervalMs: number;
  private readonly context: ConnectorContext<Config, Client>;
  private readonly codec: ObjectCodec;
  private readonly isSingleObject: boolean;
  private pages: AsyncGenerator<Page, undefined> | undefined;
  /** The position from which `pages` continues. */
  private position: string | undefined;
  /** What `fill` took from `pages` but could not use. */
  private ahead: { readonly page?: Page; readonly error?: unknown } | undefined;
  private max = 1;
  /** Whether the options have decoded an object, so that a failure can be blamed on the object. */
  private isProven: boolean;
  private skipped = 0;

  constructor(context: ConnectorContext<Config, Client>, isSingleObject: boolean, position: string | undefined) {
    this.context = context;
    this.codec = new ObjectCodec(context);
    this.isSingleObject = isSingleObject;
    this.intervalMs = context.config.polling_interval_ms;
    this.isProven = position !== undefined;
  }

  /** Fails when opening, not at the first read, if the prefix cannot be listed. */
  async checkAccess(): Promise<void> {
    const { signal, draining, log, target } = this.context;
    const objects = this.objects("", signal);
    const { done } = await objects.next();
    await objects.return(undefined);
    if (done && draining) log.warn(`${target} has no objects; check the prefix or the name of the object`);
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    if (after !== this.position || (this.ahead?.page?.batch.length ?? 0) > max) await this.close();
    this.max = max;
    // A listing may be old when it ends, so only a new one can report that there is nothing to read.
    const first = (await this.nextPage()) ?? (await (this.pages = this.readFrom(after, signal)).next()).value;
    const page = first && (await this.fill(first, max));
    this.position = page?.position;
    return page;
  }

  async describe(): Promise<TableDescription[]> {
    return this.context.config.format === "csv" ? [{ columns: [], primaryKey: [], untyped: true }] : [];
  }

  details(): Record<string, unknown> {
    return { ...this.codec.losses, skipped_objects: this.skipped };
  }

  async close(): Promise<void> {
    const { pages } = this;
    this.pages = this.ahead = undefined;
    await pages?.return(undefined);
  }

  private async nextPage(): Promise<Page | undefined> {
    const { ahead } = this;
    this.ahead = undefined;
    if (ahead && !ahead.page) throw ahead.error;
    return ahead?.page ?? (await this.pages?.next())?.value;
  }

  /** Joins the pages of small objects, so that a slow sink receives full batches. */
  private async fill(first: Page, max: number): Promise<Page> {
    const pages = [first];
    let { length, byteLength } = first.batch;
    while (pages.length < FILL.objects && length <= max / 2 && byteLength < FILL.bytes) {
      if (parsePosition(pages.at(-1)!.position).key !== undefined) break;
      const page = await this.nextPage().catch((error: unknown) => void (this.ahead = { error }));
      if (page && length + page.batch.length > max) this.ahead = { page };
      if (!page || this.ahead) break;
      pages.push(page);
      length += page.batch.length;
      byteLength += page.batch.byteLength;
    }
    if (pages.length === 1) return first;
    return {
      batch: batchOf(pages.flatMap(({ batch }) => [...batch])),
      position: pages.at(-1)!.position,
      positionBefore(index) {
        let rest = index;
        let at = 0;
        while (rest > pages[at]!.batch.length) rest -= pages[at++]!.batch.length;
        const page = pages[at]!;
        return rest === page.batch.length ? page.position : page.positionBefore?.(rest);
      },
    };
  }

  private async *objects(after: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    const { client, target } = this.context;
    const { prefix } = client.location;
    const listing = this.isSingleObject
      ? [await client.bucket.stat(prefix, signal)]
      : client.bucket.list(directoryOf(prefix), after || undefined, signal);
    let previous = "";
    for await (const object of listing) {
      if (!object) throw errors.NOT_FOUND({ target });
      if (compareKeys(object.key, previous) < 0) {
        const reason = "the server does not list objects in key order, so a position would skip some";
        throw errors.INVALID_CONFIG({ target, reason }, { hint: "use a general purpose bucket" });
      }
      previous = object.key;
      if (compareKeys(object.key, after) > 0) yield object;
    }
  }

  private async *readFrom(position: string | undefined, signal: AbortSignal): AsyncGenerator<Page, undefined> {
    const start = parsePosition(position);
    let { after } = start;
    let hasUnreported = false;
    for await (const object of this.objects(after, signal)) {
      const isResumed = object.key === start.key && object.version === start.version;
      hasUnreported =
        object.size === 0 || !(yield* this.readObject(object, after, isResumed ? start.records! : 0, signal));
      after = object.key;
    }
    if (hasUnreported) yield { batch: batchOf([]), position: formatPosition({ after }) };
  }

  /**
   * Decodes one batch ahead, so that the last page of an object completes it.
   * @returns Whether a page completed the object.
   */
  private async *readObject(
    object: ObjectInfo,
    after: string,
    skip: number,
    signal: AbortSignal,
  ): AsyncGenerator<Page, boolean> {
    const { key, version } = object;
    const batches = this.codec.decode(object, skip, () => this.max, signal);
    let failure: { readonly error: unknown } | undefined;
    const next = async (): Promise<MessageBatch | undefined> => {
      try {
        return (await batches.next()).value as MessageBatch | undefined;
      } catch (error) {
        if (!this.skips(error, object)) failure = { error };
        return undefined;
      }
    };
    try {
      let records = skip;
      let held = await next();
      while (held) {
        this.isProven = true;
        let batch: MessageBatch = held;
        if (batch.length > this.max) {
          // The batch was decoded for an earlier, larger read.
          const indices = Uint32Array.from({ length: batch.length }, (_, index) => index);
          [batch, held] = [batch.select(indices.subarray(0, this.max)), batch.select(indices.subarray(this.max))];
        } else held = await next();
        const start = records;
        records += batch.length;
        const isLast = !held && !failure;
        const positionBefore = (index: number) => formatPosition({ after, key, version, records: start + index });
        const position = isLast ? formatPosition({ after: key }) : positionBefore(batch.length);
        yield { batch, position, positionBefore };
      }
      if (failure) throw failure.error;
      return records > skip;
    } finally {
      await batches.return(undefined);
    }
  }

  /** Applies `on_decode_error`. */
  private skips(error: unknown, { key }: ObjectInfo): boolean {
    const { config, log, client } = this.context;
    if (config.on_decode_error !== "skip" || !this.isProven) return false;
    if (!isMqbError(error) || error.kind !== "permanent" || error.code === objectErrors.TOO_LARGE.code) return false;
    this.skipped += 1;
    log.error(`skipped the rest of ${client.location.root}${key}, because it cannot be decoded`, { error });
    return true;
  }
}
