import { JsonNumber } from "@mqb/json";
import {
  batchOf,
  checkpointKey,
  cursorSource,
  errors,
  Message,
  once,
  type OpenPass,
  type PassStart,
  parseTypedPosition,
  sessionKey,
  type Source,
  splitPosition,
  stateStorage,
  storedCheckpoint,
  TiedCursor,
} from "@mqb/sdk";
import { type Client, quoteName } from "./client.ts";
import type { Config } from "./config.ts";
import { RowConverter } from "./read-values.ts";
import { isText, parseRow } from "./row.ts";
import { binaryColumns, loadSelection } from "./selection.ts";
import { parseType } from "./types.ts";

/** Kept across reconnects, so that the form of a column does not change while the route runs. */
const BINARY_COLUMNS = sessionKey<readonly string[]>("binary columns");
const CURSOR_TYPE = /^(?:U?Int\d+|Decimal|String|FixedString|UUID|Date|Date32|DateTime|DateTime64)$/;

/** Reads a table or query in the order of `cursor_column`. */
export const cursor: Source<Config, Client> = cursorSource<Config, Client>({
  readOnly: true,
  capabilities: ({ cursor_id, checkpoint_store }) => ({
    metadataKeys: [],
    advances: cursor_id != null && checkpoint_store != null,
  }),
  hints: ({ cursor_id, checkpoint_store }) =>
    cursor_id != null && checkpoint_store != null ? { scaling: "standby" } : {},
  resume(written, id) {
    const { cursor_id: _id, checkpoint_store: store, ...rest } = written;
    if (id === undefined) return rest;
    if (written["cursor_column"] == null)
      throw errors.INVALID_CONFIG(
        { target: "ClickHouse", reason: "only a cursor has a position to resume from" },
        { hint: "set cursor_column" },
      );
    if (store != null) return { cursor_id: id, ...written };
    const hint = "add checkpoint_store=file:///path/to/cursors.json to the source";
    throw errors.INVALID_CONFIG({ target: "ClickHouse", reason: "--resume needs a checkpoint_store" }, { hint });
  },
  checkpoint({ table: name, cursor_column: column, cursor_id: id, checkpoint_store: store }, context) {
    if (id == null || store == null) return undefined;
    const table = name ?? "query";
    const key = checkpointKey(table, id);
    return storedCheckpoint(
      {
        key,
        source: `clickhouse:${table}:${column}`,
        parse(text) {
          const { type, value } = parseTypedPosition(text, key);
          return `${type}:${value}`;
        },
        open: async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: table })),
      },
      () => context.clock.now(),
    );
  },
  async open(context, restored) {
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
    const isTime = type.name.startsWith("DateTime");
    if (type.nullable) log.warn(`rows of ${target} whose cursor column "${name}" is NULL are not read`);
    if (type.name.startsWith("Date"))
      log.warn(`rows that are added to ${target} with a "${name}" before the cursor's position are not read`);
    // The server converts a string constant to the column's type.
    const bound = isTime
      ? `parseDateTime64BestEffort({after:String}, ${(type.name === "DateTime" ? ["0", ...type.args] : type.args).join()})`
      : "{after:String}";
    const rowsFrom = (start: PassStart | undefined) => {
      const from = `FROM ${selection.from} WHERE ${column}`;
      if (!start) return { from: `${from} IS NOT NULL`, params: {} };
      const params = { after: parseTypedPosition(start.position, name).value };
      return { from: `${from} ${start.inclusive ? ">=" : ">"} ${bound}`, params };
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
      let hasEnded = false;
      return async (max, signal) => {
        if (hasEnded) return undefined;
        const { from, params } = rowsFrom(start);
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
        const batch = batchOf(rows.map((row) => new Message(converter.convert(row))));
        return { batch, positionAt: (index) => positionOf(rows[index]!) };
      };
    };
    // ClickHouse has no unique constraints.
    const tied = new TiedCursor(openPass, context);
    let position = restored;
    return {
      intervalMs: config.polling_interval_ms,
      maxIntervalMs: config.max_polling_interval_ms ?? undefined,
      read(after, max, signal) {
        position = after;
        return tied.read(after, max, signal);
      },
      describe: async () => [{ columns: (await loadConverter()).columns, primaryKey: selection.primaryKey }],
      close: () => closed.abort(),
      async backlog() {
        const start =
          position === undefined ? undefined : { position: splitPosition(position).value, inclusive: false };
        const { from, params } = rowsFrom(start);
        return Number(
          (await client.objects<{ _rows: number }>(`SELECT count() AS _rows ${from}`, { params }))[0]?._rows,
        );
      },
    };
  },
});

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
      "use an integer, decimal, string, UUID, date or time column",
    );
  return { type, selection };
}
