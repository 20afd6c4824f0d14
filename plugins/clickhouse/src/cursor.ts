import { hash } from "node:crypto";
import { JsonNumber } from "@mqb/json";
import {
  type BacklogContext,
  batchOf,
  checkpointKey,
  type CursorReader,
  cursorSource,
  errors,
  Message,
  once,
  resumeCursor,
  sessionKey,
  type Source,
  type SourceBacklog,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";
import {
  type OpenPass,
  OverlappingCursor,
  parseTypedPosition,
  type PassStart,
  TiedCursor,
  withNullRows,
} from "@mqb/sdk/tables";
import { awaitsNewRows, isRandomUuid, MAX_COUNTED, splitPosition } from "@mqb/sdk/unstable";
import { type Client, quoteName } from "./client.ts";
import type { Config } from "./config.ts";
import { identity } from "./identity.ts";
import { RowConverter } from "./read-values.ts";
import { isText, parseRow } from "./row.ts";
import { scanRows } from "./scan.ts";
import { binaryColumns, loadSelection } from "./selection.ts";
import { parseType } from "./types.ts";

/** Kept across reconnects, so that the form of a column does not change while the route runs. */
const BINARY_COLUMNS = sessionKey<readonly string[]>("binary columns");
const TAIL = sessionKey<string | undefined>("position before the last rows");
const CURSOR_TYPE = /^(?:U?Int\d+|Decimal|String|FixedString|UUID|Date|Date32|DateTime|DateTime64)$/;

/** Reads a table or query in the order of `cursor_column`. */
export const cursor: Source<Config, Client> = cursorSource<Config, Client>({
  readOnly: true,
  capabilities: ({ cursor_id, checkpoint_store }) => ({
    metadataKeys: [],
    advances: cursor_id != null && checkpoint_store != null,
  }),
  hints: ({ cursor_id, checkpoint_store }) =>
    cursor_id != null && checkpoint_store != null ? { scaling: "standby", checkpointStore: checkpoint_store } : {},
  resume(written, id, store) {
    if (id === undefined) return resumeCursor(written, id);
    if (written["cursor_column"] == null)
      throw errors.INVALID_CONFIG(
        { target: "ClickHouse", reason: "only a cursor has a position to resume from" },
        { hint: "set cursor_column" },
      );
    const resumed: RawConfig = { cursor_id: id, checkpoint_store: store, ...written };
    if (resumed["checkpoint_store"] != null) return resumed;
    const hint = "add checkpoint_store=file:position.json to the source";
    throw errors.INVALID_CONFIG({ target: "ClickHouse", reason: "--resume needs a checkpoint_store" }, { hint });
  },
  checkpoint(config, context) {
    const { table: name, cursor_column: column, cursor_id: id, checkpoint_store: store } = config;
    if (id == null || store == null) return undefined;
    const table = name ?? "query";
    const key = checkpointKey(table, id);
    const { server, database, query } = identity(config);
    // Another query may read another table.
    const ofQuery = query === undefined ? "" : `, query ${hash("sha256", JSON.stringify(query)).slice(0, 8)}`;
    return storedCheckpoint(
      {
        key,
        source: `clickhouse:${table}:${column}`,
        location: `${server}/${database}${ofQuery}`,
        parse(text) {
          const { type, value } = parseTypedPosition(text, key);
          return `${type}:${value}`;
        },
        open: async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: table })),
      },
      () => context.clock.now(),
    );
  },
  async open(context) {
    const { client, config, log, signal: opening, target } = context;
    const name = config.cursor_column!;
    const column = quoteName(name);
    const { type, selection } = await describeCursor(client, config, opening);
    const closed = new AbortController();
    // A stored position continues an earlier run, so the form of a column must not depend on the rows that exist now.
    const isStored = config.cursor_id != null && config.checkpoint_store != null;
    const loadConverter = once(async () => {
      const known = context.session.get(BINARY_COLUMNS) ?? (isStored ? (selection.binary ?? []) : undefined);
      const binary = known ?? (await binaryColumns(client, selection, log, closed.signal));
      context.session.set(BINARY_COLUMNS, binary);
      return new RowConverter(client, selection.columns, binary);
    });
    const isInteger = type.name.includes("Int");
    const mode = config.cursor_nulls ?? (config.last == null ? "auto" : "skip");
    const needsOrder = awaitsNewRows(context, isStored);
    const unordered = (cause: string): Error =>
      errors.INVALID_CONFIG(
        { target, reason: `the cursor column "${name}" would skip new rows: ${cause}` },
        { hint: "use a column whose values increase, such as the time of the insert" },
      );
    if (needsOrder && type.name === "UUID") throw unordered("ClickHouse sorts UUIDs by their random second half");
    const rowsFrom = rowRange(name, { type, selection });
    const greatest = async (condition: string): Promise<string | undefined> => {
      const query = `SELECT ${column} FROM ${selection.from} WHERE ${column} ${condition} ORDER BY ${column} DESC LIMIT 1`;
      const [row] = await client.rows(query, { settings: (await loadConverter()).settings, signal: closed.signal });
      return row && positionOf(row);
    };
    const loadEnd = once(() => greatest("IS NOT NULL"));
    const loadTail = async (): Promise<string | undefined> => {
      if (config.last == null || context.session.has(TAIL)) return context.session.get(TAIL);
      const oldest = `SELECT ${column} ${rowsFrom(undefined).from} ORDER BY ${column} DESC LIMIT 1 OFFSET ${config.last - 1}`;
      const tail = await greatest(`< (${oldest})`);
      context.session.set(TAIL, tail);
      return tail;
    };

    function positionOf(row: Buffer): string {
      const value = parseRow(row, target).get(name);
      const text = value instanceof JsonNumber ? value.text : (value as string);
      if (isInteger) return `${BigInt(text) < 2n ** 63n ? "int" : "uint"}:${text}`;
      if (isText(text)) return `str:${text}`;
      throw errors.INVALID_CONFIG({ target, reason: `a value of the cursor column "${name}" is not valid UTF-8` });
    }

    const openPass: OpenPass = async (first) => {
      let start = first;
      const end = context.drain?.endsAtBacklog ? await loadEnd() : undefined;
      let hasEnded = context.drain?.endsAtBacklog === true && end === undefined;
      return async (max, signal) => {
        if (hasEnded) return undefined;
        const { from, params } = rowsFrom(start, end);
        const query = `SELECT ${selection.select} ${from} ORDER BY ${column} LIMIT ${max + 1}`;
        const converter = await loadConverter();
        const rows = await client.rows(query, { params, settings: converter.settings, signal });
        hasEnded = rows.length <= max;
        if (rows.length === 0) return undefined;
        // The extra row shows whether the page would end inside a group of equal values.
        const next = hasEnded ? undefined : positionOf(rows.pop()!);
        while (rows.length > 0 && positionOf(rows.at(-1)!) === next) rows.pop();
        if (rows.length === 0) {
          const reason = `more than ${max} rows have the same value in the cursor column "${name}"`;
          throw errors.INVALID_CONFIG({ target, reason }, { hint: "raise batch_size, or use a unique column" });
        }
        start = { position: positionOf(rows.at(-1)!), inclusive: false };
        if (needsOrder && isRandomUuid(start.position.slice("str:".length), context.clock.now()))
          throw unordered("it contains random UUIDs");
        const batch = batchOf(rows.map((row) => new Message(converter.convert(row))));
        return { batch, positionAt: (index) => positionOf(rows[index]!) };
      };
    };
    // ClickHouse has no unique constraints.
    const overlaps = type.name.startsWith("DateTime") && (isStored || !context.drain);
    const passes = overlaps ? new OverlappingCursor(openPass, context) : new TiedCursor(openPass, context);
    const ordered: CursorReader = {
      intervalMs: config.polling_interval_ms ?? undefined,
      maxIntervalMs: config.max_polling_interval_ms ?? undefined,
      read: async (after, max, signal) => passes.read(after ?? (await loadTail()), max, signal),
      describe: async () => [
        { columns: (await loadConverter()).columns, primaryKey: selection.primaryKey, layout: selection.layout },
      ],
      close: () => closed.abort(),
    };
    if (!type.nullable || mode === "skip") return ordered;
    const nulls = { select: selection.select, from: `${selection.from} WHERE ${column} IS NULL` };
    return withNullRows(
      ordered,
      {
        mode,
        column: name,
        target,
        isResumed: isStored,
        exist: async (signal) => (await client.rows(`SELECT 1 FROM ${nulls.from} LIMIT 1`, { signal })).length > 0,
        scan: async (onPage, signal) => scanRows(client, nulls, await loadConverter(), onPage, signal),
      },
      context,
    );
  },
});

/** Returns a function that gives the FROM clause and its parameters for the rows between two positions. */
function rowRange(name: string, { type, selection }: Awaited<ReturnType<typeof describeCursor>>) {
  const column = quoteName(name);
  // The server converts a string constant to the column's type.
  const bound = (param: string): string =>
    type.name.startsWith("DateTime")
      ? `parseDateTime64BestEffort({${param}:String}, ${(type.name === "DateTime" ? ["0", ...type.args] : type.args).join()})`
      : `{${param}:String}`;
  return (start: PassStart | undefined, end?: string) => {
    const lower = start ? `${start.inclusive ? ">=" : ">"} ${bound("after")}` : "IS NOT NULL";
    const upper = end === undefined ? "" : ` AND ${column} <= ${bound("end")}`;
    const params = {
      ...(start && { after: parseTypedPosition(start.position, name).value }),
      ...(end !== undefined && { end: parseTypedPosition(end, name).value }),
    };
    return { from: `FROM ${selection.from} WHERE ${column} ${lower}${upper}`, params };
  };
}

/** Counts the rows after the position of a cursor. */
export async function backlog(context: BacklogContext<Config, Client>): Promise<SourceBacklog | undefined> {
  const { config, session, signal } = context;
  if (config.cursor_column == null) return undefined;
  const after = (await context.position()) || session.get(TAIL);
  if (after === undefined && config.last != null && !session.has(TAIL)) return undefined;
  const { client } = await context.connect();
  const rowsFrom = rowRange(config.cursor_column, await describeCursor(client, config, signal));
  const { from, params } = rowsFrom(after ? { position: splitPosition(after).value, inclusive: false } : undefined);
  const query = `SELECT count() AS _rows FROM (SELECT 1 ${from} LIMIT ${MAX_COUNTED})`;
  return { messages: Number((await client.objects<{ _rows: number }>(query, { params, signal }))[0]!._rows) };
}

/** Checks that the selected columns exist and include a usable cursor. */
export async function describeCursor(client: Client, config: Config, signal: AbortSignal) {
  const { cursor_column: name } = config;
  const selection = await loadSelection(client, config, signal);
  const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target: client.target, reason }, { hint });
  const column = selection.columns.find((one) => one.name === name);
  if (!column)
    throw invalid(
      `the cursor column "${name}" is not in the result`,
      "check its name; list a MATERIALIZED column in select_columns",
    );
  const type = parseType(column.type);
  if (!CURSOR_TYPE.test(type.name))
    throw invalid(
      `the cursor column "${name}" has the type ${column.type}`,
      "use an integer, decimal, string, date or time column",
    );
  return { type, selection };
}
