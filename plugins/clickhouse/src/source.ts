import { isUtf8 } from "node:buffer";
import { JsonNumber } from "@mqb/json";
import {
  batchOf,
  checkpointKey,
  cursorSource,
  errors,
  Message,
  type OpenPass,
  type PassStart,
  parseTypedPosition,
  type Source,
  splitPosition,
  stateStorage,
  storedCheckpoint,
  TiedCursor,
} from "@mqb/sdk";
import { type Client, quoteName, quoteTable, type Settings } from "./client.ts";
import { type DescribedColumn, describeColumn } from "./column-types.ts";
import type { Config } from "./config.ts";
import { parseRow, parseType } from "./convert.ts";

const CURSOR_TYPE = /^(?:U?Int\d+|Decimal|String|FixedString|UUID|Date|Date32|DateTime|DateTime64)$/;

/** Reads a table in the order of `cursor_column`. */
export const source: Source<Config, Client> = cursorSource<Config, Client>({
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
    if (store != null) return { cursor_id: id, ...written };
    const hint = "add checkpoint_store=file:///path/to/cursors.json to the source";
    throw errors.INVALID_CONFIG({ target: "ClickHouse", reason: "--resume needs a checkpoint_store" }, { hint });
  },
  checkpoint({ table, cursor_column: column, cursor_id: id, checkpoint_store: store }, context) {
    if (id == null || store == null) return undefined;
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
    const { type, select, settings, names } = await describeCursor(client, config, opening);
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
      const from = `FROM ${quoteTable(config.table)} WHERE ${column}`;
      if (!start) return { from: `${from} IS NOT NULL`, params: {} };
      const params = { after: parseTypedPosition(start.position, name).value };
      return { from: `${from} ${start.inclusive ? ">=" : ">"} ${bound}`, params };
    };

    function positionOf(row: Buffer): string {
      const value = parseRow(row, target).get(name);
      const text = value instanceof JsonNumber ? value.text : (value as string);
      if (isInteger) return `${BigInt(text) < 2n ** 63n ? "int" : "uint"}:${text}`;
      if (isUtf8(row)) return `str:${text}`;
      // The row was read as Latin-1 because one of its strings is binary. The server escapes these two separators.
      const bytes = Buffer.from(
        text.replace(/[\u2028\u2029]/g, (one) => Buffer.from(one).toString("latin1")),
        "latin1",
      );
      if (isUtf8(bytes)) return `str:${bytes.toString()}`;
      throw errors.INVALID_CONFIG({ target, reason: `a value of the cursor column "${name}" is not valid UTF-8` });
    }

    const openPass: OpenPass = async (first) => {
      let start = first;
      let hasEnded = false;
      return async (max, signal) => {
        if (hasEnded) return undefined;
        const { from, params } = rowsFrom(start);
        const query = `SELECT ${select} ${from} ORDER BY ${column} LIMIT ${max + 1}`;
        const rows = await client.rows(query, { params, settings, signal });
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
        return { batch: batchOf(rows.map((row) => new Message(row))), positionAt: (index) => positionOf(rows[index]!) };
      };
    };
    // ClickHouse has no unique constraints.
    const cursor = new TiedCursor(openPass, context);
    let position = restored;
    return {
      intervalMs: config.polling_interval_ms,
      maxIntervalMs: config.max_polling_interval_ms ?? undefined,
      read(after, max, signal) {
        position = after;
        return cursor.read(after, max, signal);
      },
      async describe() {
        const described = await client.objects<DescribedColumn>(`DESCRIBE TABLE ${quoteTable(config.table)}`, {
          settings: { print_pretty_type_names: "0" },
        });
        const columns = names.flatMap((name) => described.find((one) => one.name === name) ?? []).map(describeColumn);
        // A sorting key is not unique.
        return [{ columns, primaryKey: [] }];
      },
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
  const { cursor_column: name, select_columns: selected, table } = config;
  const select = selected.replace(/\w+/g, quoteName);
  const columns = await client.objects<{ name: string; type: string }>(
    `DESCRIBE (SELECT ${select} FROM ${quoteTable(table)})`,
    { signal },
  );
  const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target: client.target, reason }, { hint });
  const cursor = columns.find((column) => column.name === name);
  if (!cursor)
    throw invalid(
      `the cursor column "${name}" is not in the result`,
      "check its name; list a MATERIALIZED column in select_columns",
    );
  const type = parseType(cursor.type);
  if (!CURSOR_TYPE.test(type.name))
    throw invalid(
      `the cursor column "${name}" has the type ${cursor.type}`,
      "use an integer, decimal, string, UUID, date or time column",
    );
  // A local time is ambiguous to other systems, and repeats when daylight saving time ends.
  const times = columns.flatMap((column) => [...column.type.matchAll(/DateTime(?:64)?(?:\([^')]*'([^']*)')?/g)]);
  const hasLocalTime = times.some(([, zone = client.server.timezone]) => !/^(?:Etc\/)?UTC$/.test(zone));
  const settings: Settings = hasLocalTime ? { date_time_output_format: "iso" } : {};
  return { type, select, settings, names: columns.map((column) => column.name) };
}
