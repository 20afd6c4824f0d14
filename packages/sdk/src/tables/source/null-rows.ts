import { hash } from "node:crypto";
import { type MessageBatch, NO_POSITIONS, type OpenContext } from "@mqb/core/plugin";
import { routeKey } from "../../state/route-key.ts";
import { errors } from "../../errors.ts";
import type { CursorReader, Page } from "../../source/cursor.ts";
import type { ScanPage, ScanReader } from "./scan.ts";

/** The rows of a table that a cursor cannot order, because its column is NULL. */
export interface NullRows {
  /** The option `cursor_nulls`, unless it is `skip`. */
  readonly mode: "auto" | "reread" | "fail";
  readonly column: string;
  readonly target: string;
  /** The cursor stores its position, so an earlier run may have delivered these rows. */
  readonly isResumed: boolean;
  exist(signal: AbortSignal): Promise<boolean>;
  readonly scan: ScanReader["run"];
}

type Context = Pick<OpenContext, "clock" | "drain" | "local" | "route">;

interface UpsertDeclaration {
  current?: { readonly upserts: () => Promise<boolean>; readonly signal: AbortSignal };
}

interface Pass {
  readonly pages: ReadableStreamDefaultReader<ScanPage>;
  readonly stop: AbortController;
  readonly running: Promise<void>;
  /** The number of rows with each hash. Empty in a drain. */
  readonly seen: Map<number, number>;
  page: ScanPage | undefined;
  nextRow: number;
}

const MIN_INTERVAL_MS = 1000;
/** Limits the passes to a tenth of the time. */
const IDLE_FACTOR = 9;
const MAX_FOLLOWED_ROWS = 2_000_000;
const HASH_HEX_DIGITS = 13;
/** The position of a page that precedes the cursor's first one. */
const BEGINNING = "";

const UPSERTS = routeKey<UpsertDeclaration>("@mqb/sdk upserts", () => ({}));

/**
 * Called by a sink when it opens, so that a cursor can deliver rows repeatedly. It has no effect for a nested sink.
 * @param upserts Whether a row that is written again replaces itself. It may call `describeInput`.
 */
export function declareUpserts(
  context: Pick<OpenContext, "local" | "route" | "path" | "signal">,
  upserts: () => Promise<boolean>,
): void {
  if (context.path === "output") UPSERTS.of(context).current = { upserts, signal: context.signal };
}

/** Whether the route's sink has declared that it upserts. Call it at the first read, when the sink is open. */
export async function outputUpserts(context: Pick<OpenContext, "local" | "route">): Promise<boolean> {
  const { current } = UPSERTS.of(context);
  return current !== undefined && !current.signal.aborted && (await current.upserts());
}

/** Implements `cursor_nulls`. `read` rejects with a `config` error if such rows exist and must not be delivered. */
export function withNullRows(reader: CursorReader, rows: NullRows, context: Context): CursorReader {
  const nulls = new NullRowReader(reader, rows, context);
  return {
    ...reader,
    read: (after, max, signal) => nulls.read(after === BEGINNING ? undefined : after, max, signal),
    onRewind() {
      nulls.isRewound = true;
      reader.onRewind?.();
    },
    async close() {
      await Promise.all([nulls.endPass(), reader.close?.()]);
    },
  };
}

/**
 * Alternates between a pass over the NULL rows and the cursor. The first pass precedes the cursor, so a row that gets a value
 * meanwhile is delivered in its newer form last. A pass never moves the position. A drain has one pass; another route repeats
 * it when the cursor has caught up, and omits the rows that are unchanged since the previous one. A nack starts over.
 */
class NullRowReader {
  isRewound = false;
  private readonly reader: CursorReader;
  private readonly rows: NullRows;
  private readonly context: Context;
  private pass: Pass | undefined;
  private delivered = new Map<number, number>();
  private startedAt = 0;
  private nextPassAt = -Infinity;
  private isCaughtUp = true;

  constructor(reader: CursorReader, rows: NullRows, context: Context) {
    this.reader = reader;
    this.rows = rows;
    this.context = context;
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { clock, drain } = this.context;
    if (this.isRewound) await this.restart();
    const isDue = !this.pass && this.isCaughtUp && clock.monotonic() >= this.nextPassAt;
    if (isDue) await this.startPass(signal);
    const batch = this.pass && (await this.next(this.pass, max));
    // In a drain, `after` may be the position of a provisional page.
    if (batch)
      return { batch, position: after ?? BEGINNING, isProvisional: drain !== undefined || after === undefined };
    if (isDue || this.pass) {
      this.delivered = this.pass?.seen ?? new Map();
      await this.endPass();
      const now = clock.monotonic();
      this.nextPassAt = drain ? Infinity : now + Math.max(MIN_INTERVAL_MS, IDLE_FACTOR * (now - this.startedAt));
    }
    const page = await this.reader.read(after, max, signal);
    this.isCaughtUp = (page?.batch.length ?? 0) < max;
    return page;
  }

  async endPass(): Promise<void> {
    const { pass } = this;
    this.pass = undefined;
    pass?.stop.abort();
    await pass?.pages.cancel().catch(() => {});
    await pass?.running;
  }

  private async restart(): Promise<void> {
    this.isRewound = false;
    this.delivered = new Map();
    this.nextPassAt = -Infinity;
    this.isCaughtUp = true;
    await this.endPass();
  }

  private async startPass(signal: AbortSignal): Promise<void> {
    const { rows } = this;
    this.startedAt = this.context.clock.monotonic();
    if (!(await rows.exist(signal))) return;
    if (rows.mode === "fail") throw this.unreadable("cursor_nulls is fail");
    if (rows.mode === "auto" && rows.isResumed && !(await outputUpserts(this.context)))
      throw this.unreadable("reading them in every run could duplicate them in the target");
    signal.throwIfAborted();
    const { readable, writable } = new TransformStream<ScanPage, ScanPage>();
    const writer = writable.getWriter();
    const stop = new AbortController();
    const running = rows
      .scan((page) => writer.write(page), stop.signal)
      .then(() => writer.close())
      .catch((error: unknown) => writer.abort(error))
      .catch(() => {});
    this.pass = { pages: readable.getReader(), stop, running, seen: new Map(), page: undefined, nextRow: 0 };
  }

  private async next(pass: Pass, max: number): Promise<MessageBatch | undefined> {
    for (;;) {
      if (!pass.page || pass.nextRow === pass.page.length) {
        pass.page = (await pass.pages.read()).value;
        pass.nextRow = 0;
        if (!pass.page) return undefined;
      }
      const start = pass.nextRow;
      pass.nextRow = Math.min(start + max, pass.page.length);
      const all = pass.page.slice(start, pass.nextRow);
      const batch = this.context.drain ? all : this.undelivered(all, pass.seen);
      batch.positions = NO_POSITIONS;
      if (batch.length > 0) return batch;
    }
  }

  private undelivered(batch: MessageBatch, seen: Map<number, number>): MessageBatch {
    const fresh: number[] = [];
    for (let index = 0; index < batch.length; index++) {
      const digest = Number.parseInt(hash("sha256", batch.payload(index)).slice(0, HASH_HEX_DIGITS), 16);
      const count = (seen.get(digest) ?? 0) + 1;
      seen.set(digest, count);
      if (count > (this.delivered.get(digest) ?? 0)) fresh.push(index);
    }
    if (seen.size > MAX_FOLLOWED_ROWS)
      throw this.unreadable(`more than ${MAX_FOLLOWED_ROWS} cannot be followed`, "repeat a drain instead");
    return batch.select(Uint32Array.from(fresh));
  }

  private unreadable(why: string, remedy = "set cursor_nulls=reread to deliver them in every run"): Error {
    const { column, target } = this.rows;
    return errors.INVALID_CONFIG(
      { target, reason: `rows whose cursor_column ${column} is NULL have no position, and ${why}` },
      {
        hint: `on the source, ${remedy}, or set cursor_nulls=skip to omit them; or read a view whose cursor is never NULL, such as coalesce(updated_at, created_at)`,
      },
    );
  }
}
