import {
  type BacklogContext,
  type ConnectorContext,
  type CursorReader,
  codeOf,
  cursorSource,
  type SourceBacklog,
  sessionKey,
  type SourcePartition,
} from "@mqb/sdk";
import { type OpenPass, parseTypedPosition, TiedCursor } from "@mqb/sdk/tables";
import { checkpointErrors, MAX_COUNTED, splitPosition } from "@mqb/sdk/unstable";
import { cursorCheckpoint } from "../checkpoint/checkpoint.ts";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { PreparedPages } from "../contract/pages.ts";
import { driverFor, toDescription } from "../connection/database.ts";
import { errors } from "../errors.ts";
import { Warnings } from "../sink/warnings.ts";
import { parseTableName, type TableName } from "../options/table-name.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { CursorOffsets, hasReliableOffsets } from "./cursor-offsets.ts";
import { Horizon } from "./horizon.ts";
import { isUnique, splitCursor } from "./keyset.ts";
import { hasNulls, includingNulls } from "./null-rows.ts";
import { overlappingCursor } from "./overlap.ts";
import { CursorValues, PageReader } from "./page-reader.ts";
import { prepareSafety, type Safety } from "./safety.ts";
import { andWhere, checkWhere } from "./selection.ts";

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

/** The rows of a cursor, and their upper bound. */
interface Reading {
  readonly horizon: Horizon;
  readonly rows: Pick<CursorReader, "read">;
}

const WARNINGS = sessionKey<Warnings>("value warnings");
const TAIL = sessionKey<string | undefined>("position before the last rows");
const WARNED = sessionKey("cursor_id warning");
const DEFAULT_WAIT_MS = 10_000;

/** Reads a table in the order of `cursor_column` without modifying it. */
export const tableCursorSource = cursorSource<SqlxConfig, SqlDatabase>({
  capabilities: () => ({ positions: "replayable" }),
  checkpoint: cursorCheckpoint,
  open: openCursor,
});

async function openCursor(
  context: Context,
  restored: string | undefined,
  partition?: SourcePartition,
): Promise<CursorReader> {
  const { config, client, target, clock, drain, log } = context;
  const column = config.cursor_column!;
  const table = parseTableName(config.table, "table");
  const addPositions = context.positions || config.source_metadata === true;
  const { pages, tieBreakers } = await preparePages(context, table, addPositions);
  const id = config.cursor_id ?? column;
  const tail = config.last == null ? undefined : await positionBeforeLast(context, table, pages);
  const position = restored ? splitPosition(restored).value : tail;
  if (position !== undefined && !position.startsWith(`${pages.kind}:`)) {
    const reason = `its type is ${parseTypedPosition(position, id).type}, but the type of ${column} is ${pages.kind}`;
    throw checkpointErrors.INVALID({ id, reason });
  }
  const untyped = (typed: string): string => typed.slice(pages.kind.length + 1);
  if (!drain && config.cursor_id == null && config.last == null && !context.session.has(WARNED))
    log.warn(
      `cursor_column ${column} of ${target} has no cursor_id: the position is not stored, and a restart repeats all rows`,
    );
  context.session.set(WARNED, true);

  const warnings = context.session.ensure(WARNINGS, () => new Warnings(log, target));
  const info = await client.describe(table);
  const cursor = { cursor: pages.columns ?? [column], hasTies: tieBreakers !== undefined };
  const hasOffsets =
    partition && info && (context.acks.positionLink?.isRequired || hasReliableOffsets({ ...cursor, info }));
  const offsets = hasOffsets ? new CursorOffsets(partition, { ...cursor, info }, target) : undefined;
  if (partition && !offsets) context.acks.positionLink!.steps = undefined;
  if (partition && info && !offsets)
    log.warn(
      `the route cannot recognize replayed rows of ${target}, so delivery is at least once; use a numeric or timestamp cursor_column in a table with a primary key`,
    );

  let reader: PageReader | undefined;
  const startReading = ({ fences, overlap }: Safety): Reading => {
    const waitMs = config.cursor_wait_ms ?? DEFAULT_WAIT_MS;
    const start = position && untyped(position);
    const horizon = new Horizon({ pages, fences, start, draining: drain !== undefined, waitMs, clock, log, target });
    const isProvisional = (): boolean => horizon.isProvisional;
    const options = { pages, column, table: table.written, target, addPositions, warnings, offsets, isProvisional };
    const openPass: OpenPass = async (from, signal) => {
      await reader?.close();
      const upTo = await horizon.latest(signal);
      if (upTo === undefined) return undefined;
      const range = { start: from && { ...from, position: untyped(from.position) }, upTo };
      const pass = (reader = new PageReader({ ...options, tieBreakers, range }));
      return (max, reading) => pass.next(max, reading);
    };
    if (overlap) return { horizon, rows: overlappingCursor(overlap, openPass, context) };
    if (tieBreakers) return { horizon, rows: new TiedCursor(openPass, context) };

    const unique = (reader = new PageReader({
      ...options,
      horizon: fences || drain?.endsAtBacklog ? horizon : undefined,
    }));
    return {
      horizon,
      rows: { read: (after, max, signal) => unique.read(after && untyped(splitPosition(after).value), max, signal) },
    };
  };

  const isPositioned = offsets !== undefined || Boolean(context.positions);
  const chooseSafety = await prepareSafety(context, { pages, info, isPositioned });
  // Only strings can be UUIDs. Other cursors choose at the first read, where a slow query cannot time out the startup.
  let safety = pages.kind === "str" ? await chooseSafety(context.signal) : undefined;
  let reading: Reading | undefined;
  const { dialect } = driverFor(config.url, context.service);
  const ordered: CursorReader = {
    intervalMs: config.polling_interval_ms ?? undefined,
    maxIntervalMs: config.max_polling_interval_ms ?? undefined,
    async read(from, max, signal) {
      safety ??= await chooseSafety(signal);
      if (!safety) return undefined;

      const { horizon, rows } = (reading ??= startReading(safety));
      const page = await rows.read(from ?? tail, max, signal);
      return page && horizon.isProvisional ? { ...page, isProvisional: true } : page;
    },
    async describe() {
      const info = await client.describe(table);
      return info ? [toDescription(info, dialect)] : [];
    },
    offsetAfter: offsets?.offsetAfter,
    isDrained: () => !reading?.horizon.isWaiting,
    close: () => reader?.close(),
    details: () => ({
      driver: dialect.name,
      mode: "cursor_column",
      cursor_column: column,
      ...warnings.counts,
      ...(reading?.horizon.isWaiting && { waits_for_transactions: true }),
    }),
  };
  return includingNulls(ordered, context, info, cursor.cursor);
}

/** Returns the function with which one probe counts the rows after the position. */
export function cursorBacklog(): (
  context: BacklogContext<SqlxConfig, SqlDatabase>,
) => Promise<SourceBacklog | undefined> {
  let pages: PreparedPages | undefined;
  return async ({ config, positions, session, signal, connect, position }) => {
    const after = (await position()) || session.get(TAIL);
    if (after === undefined && config.last != null && !session.has(TAIL)) return undefined;
    const table = parseTableName(config.table, "table");
    pages ??= (await preparePages(await connect(), table, positions || config.source_metadata === true)).pages;
    const value = after && splitPosition(after).value.slice(pages.kind.length + 1);
    return { messages: await pages.count(value, MAX_COUNTED, signal) };
  };
}

/** Implements `last` for a cursor that keeps polling. Rows that share a value are never separated, so it may precede more rows. */
async function positionBeforeLast(
  context: Context,
  table: TableName,
  pages: PreparedPages,
): Promise<string | undefined> {
  const { config, client, session, signal } = context;
  if (session.has(TAIL)) return session.get(TAIL);
  const columns = pages.columns ?? [config.cursor_column!];
  const { quote } = await client.schemaDialect();
  const names = columns.map(quote);
  const rows = `SELECT ${names.join(", ")} FROM ${(await client.describe(table))!.sql} WHERE 1 = 1${andWhere(config.where)} AND`;
  const newest = `ORDER BY ${names.map((name) => `${name} DESC`).join(", ")} LIMIT 1`;
  const oldest = `${rows} ${names.map((name) => `${name} IS NOT NULL`).join(" AND ")} ${newest} OFFSET ${config.last! - 1}`;
  const from = `${rows} (${names.join(", ")}) < (${oldest}) ${newest}`;
  let position: string | undefined;
  await (await client.prepareScan({ from, ...valueOptionsOf(config) })).run(async (page) => {
    if (page.starts.length > 0) position = `${pages.kind}:${new CursorValues(columns, pages.kind).of(page, 0)}`;
  }, signal);
  session.set(TAIL, position);
  return position;
}

/** `tieBreakers` is set, possibly to no columns, if several rows can have the same cursor value. */
async function preparePages(
  context: Context,
  table: TableName,
  addPositions: boolean,
): Promise<{ pages: PreparedPages; tieBreakers?: readonly string[] }> {
  const { config, client } = context;
  const source = { table, cursor: config.cursor_column!, where: config.where, ...valueOptionsOf(config) };
  const pages = await client.preparePages(source);
  const info = await client.describe(table);
  if (info) await checkWhere(config, client, info);
  // Source positions require unique values, which the reader verifies.
  if (!info || addPositions) return { pages };
  const columns = pages.columns ?? [source.cursor];
  const { cursor, tieBreakers } = splitCursor(info, columns);
  // A unique first column has no ties to break, and only a single column can be read with an overlap.
  if (isUnique(info, cursor))
    return {
      pages: cursor.length < columns.length ? await client.preparePages({ ...source, cursor: cursor.join() }) : pages,
    };
  // SQLite allows NULL in a primary key.
  if (tieBreakers.length === 0 || (await hasNulls(context, info, tieBreakers))) return { pages, tieBreakers: [] };
  try {
    return { pages: await client.preparePages({ ...source, cursor: cursor.join(), tieBreakers }), tieBreakers };
  } catch (error) {
    if (codeOf(error) !== errors.CURSOR_TYPE.code) throw error;
    return { pages, tieBreakers: [] };
  }
}
