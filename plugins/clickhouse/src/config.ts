import { checkTls, proxySchema, tlsSchema } from "@mqb/net";
import { responseTimeoutSchema } from "@mqb/net/unstable";
import {
  type CheckContext,
  type Diagnostic,
  Diagnostics,
  errors,
  field,
  hasTokens,
  integer,
  milliseconds,
} from "@mqb/sdk";
import { type ChangeMode, changeMode, RESTART_IF_EMPTY } from "@mqb/sdk/tables";
import * as z from "zod";
import { parseColumn, parseLookup } from "./tokens.ts";

const INPUT = { "x-mqb-side": "input" } as const;
const OUTPUT = { "x-mqb-side": "output" } as const;
const identifier = z.string().regex(/^\w+$/, { error: "expected only letters, digits and underscores" });

const options = z.strictObject({
  url: z.string().meta({
    description: "The HTTP interface. Query parameters are sent as ClickHouse settings.",
    examples: ["http://localhost:8123"],
  }),
  username: z.string().nullish().meta({ description: "Default: the user in the URL, or `default`." }),
  password: z.string().nullish().meta({ secret: true, description: "Default: the password in the URL." }),
  database: z.string().min(1).nullish().meta({ description: "Default: `default`." }),
  table: z.string().nullish().meta({
    description:
      "`table` or `database.table`. Required without `query` or `lookup_query`. An output accepts a template.",
    "x-mqb-template": "required",
  }),
  query: z
    .string()
    .min(1)
    .nullish()
    .meta({ ...INPUT, description: "A SELECT to read instead of a table, without a FORMAT clause." }),
  where: z
    .string()
    .min(1)
    .nullish()
    .meta({ ...INPUT, description: "A SQL condition that selects the rows to read." }),
  columns: z
    .record(identifier, z.string())
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "The value of each column: one token, such as `${payload:id}`, or a literal. Default: the payload is the row.",
    }),
  key: z
    .string()
    .min(1)
    .nullish()
    .meta({
      ...OUTPUT,
      "x-mqb-type-hint": 'write the names in one string, as in "a,b"',
      description:
        "The columns that identify a row, separated by commas. A message replaces the whole row with its key. The table must be a `ReplacingMergeTree` that is ordered by these columns, and is created as one. Read it with `FINAL`.",
      examples: ["id"],
    }),
  auto_create_table: field(z.boolean(), false, {
    ...OUTPUT,
    description:
      "Create a missing table with the input's column types, or with inferred ones. The default in a URI is `true`.",
  }),
  nullable_arrays: field(z.enum(["json", "array"]), "json", {
    ...OUTPUT,
    description:
      "For the input's arrays that can be NULL, which an `Array` cannot. `json` creates a column of JSON text. `array` creates an `Array` and stores NULL as `[]`, with a warning.",
  }),
  value_format: z
    .enum(["standard", "mq_bridge"])
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "`standard`: reject a row that the table cannot store unchanged. `mq_bridge`: the server skips unknown fields, stores the default for null, and truncates excess digits, unless `auto_create_table` may alter the table instead. Default: `standard` in the short form and for applied change events; otherwise `mq_bridge`.",
    }),
  apply_changes: z
    .boolean()
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "Without `columns`: `true` applies change events from any input; `false` inserts them as ordinary rows. A short route or a copy sets `true` for a CDC input. Default: the events of a CDC input are inserted, except in a mirror, and any other event fails.",
    }),
  load_mode: z
    .enum(["replace"])
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "`replace`: the rows of a drain replace those of the table in one step. Its definition stays, except that a table that mqb created can get new and wider columns. A failed or interrupted load leaves it unchanged.",
    }),
  async_insert: field(z.boolean(), false, { ...OUTPUT, description: "Let the server combine small inserts." }),
  wait_for_async_insert: field(z.boolean(), true, {
    ...OUTPUT,
    description: "With `false`, asynchronous inserts are acknowledged before they are stored, and can be lost.",
  }),
  lookup_query: z
    .string()
    .min(1)
    .nullish()
    .meta({
      ...OUTPUT,
      "x-mqb-template": true,
      description: "Reply with the first row of this query instead of inserting. Tokens become typed parameters.",
    }),
  cursor_column: identifier.nullish().meta({
    ...INPUT,
    description:
      "A monotonically increasing integer, decimal, string, date or time column to poll by. Default: read all rows once.",
  }),
  cursor_nulls: z
    .enum(["skip", "auto", "reread", "fail"])
    .nullish()
    .meta({
      ...INPUT,
      default: "auto",
      description:
        "The rows whose `cursor_column` is NULL. `skip`: omit them. `reread`: deliver them in every run, and poll for new ones. `fail`: stop if one exists. `auto`: `reread` if the output upserts or no position is stored, and otherwise `fail`.",
    }),
  last: integer(1)
    .nullish()
    .meta({
      ...INPUT,
      description:
        "Start at this many rows before the end, in the order of `cursor_column`. A cursor that keeps polling also includes the rows that share the value of the first one.",
    }),
  cursor_id: z
    .string()
    .min(1)
    .nullish()
    .meta({ ...INPUT, description: "The name of the stored position." }),
  checkpoint_store: z
    .string()
    .nullish()
    .meta({ ...INPUT, "x-mqb-store": true, description: "The URL of the state store that keeps the position." }),
  restart_if_empty: field(z.boolean(), false, { ...INPUT, description: RESTART_IF_EMPTY }),
  select_columns: field(
    z.string().regex(/^\s*(?:\*|\w+(?:\s*,\s*\w+)*)\s*$/, { error: "expected * or column names separated by commas" }),
    "*",
    { ...INPUT, description: "The columns to read, separated by commas. They must include `cursor_column`." },
  ),
  binary_columns: z.array(z.string()).nullish().meta({
    description:
      "The string columns that an input or a lookup reads as hex digits. Default: an input that stores no position first searches for columns that are not UTF-8; `[]` skips that.",
  }),
  polling_interval_ms: milliseconds()
    .nullish()
    .meta({
      ...INPUT,
      description:
        "The delay after a poll without rows. Default: 100, growing to 1,000 after ten seconds without rows.",
    }),
  max_polling_interval_ms: milliseconds()
    .nullish()
    .meta({ ...INPUT, description: "Double the delay after each poll without rows, up to this value." }),
  request_timeout_ms: milliseconds(1).nullish().meta({
    description:
      "Fail a request if the server is silent for this long, even if it is still executing the query. Default: no limit.",
  }),
  response_timeout_ms: responseTimeoutSchema,
  connect_timeout_ms: field(milliseconds(1), 10_000, {
    description: "The timeout for connecting and the first query.",
  }),
  tls: tlsSchema.nullish().meta({ description: "TLS settings for an `https://` URL." }),
  proxy: proxySchema,
  compression: field(z.enum(["none", "gzip", "lz4", "zstd"]), "gzip", {
    description: "The codec for inserts. Responses use gzip unless this is `none`.",
  }),
});

export const schema = options.meta({
  "x-mqb-option-hints": {
    columns: "a source selects columns with select_columns=A,B",
    query: "a lookup takes its query as lookup_query",
    "primary_key upsert": "key=A,B replaces rows by these columns",
    "order_by engine":
      "a created table is ordered by key, or by the source's primary key; for another order or engine, create the table first",
  },
  "x-mqb-examples": [{ url: "http://localhost:8123", table: "events" }],
  "x-mqb-plaintext": { schemes: { http: "https://" } },
  "x-mqb-groups": {
    common: "url database table query where select_columns cursor_column key columns auto_create_table load_mode",
    connection: "request_timeout_ms response_timeout_ms compression",
    "source with a cursor":
      "cursor_nulls cursor_id checkpoint_store restart_if_empty polling_interval_ms max_polling_interval_ms",
    lookup: "lookup_query",
  },
});

/** The configuration of `clickhouse` as a user writes it. */
export type ClickHouseConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

export function parseUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === "http:" || url?.protocol === "https:") return url;
  throw errors.INVALID_URL({ target: "ClickHouse", reason: "expected http://host:8123 or https://host:8443" });
}

export function targetOf({ table, url }: Config): string {
  return `ClickHouse ${table == null ? "query" : `table "${table}"`} at ${parseUrl(url).host}`;
}

export function validateTableName(name: string): string | undefined {
  return /^\w+(?:\.\w+)?$/.test(name)
    ? undefined
    : "expected table or database.table, in letters, digits and underscores";
}

export function keyNames(key: Config["key"]): string[] {
  const names = (key ?? "").split(",").map((name) => name.trim());
  return [...new Set(names)].filter((name) => name !== "");
}

/** A sink with `columns` never applies change events. */
export function changeModeOf(config: Config, context: Parameters<typeof changeMode>[1]): ChangeMode {
  const onlyInserts = config.key == null;
  return config.columns ? "append" : changeMode(config.apply_changes, context, onlyInserts);
}

export function check(config: Config, { side }: CheckContext): Diagnostic[] {
  const report = new Diagnostics(checkTls(config.tls, ["tls"], "client", parseUrl(config.url).origin));
  const { table } = config;
  if (table == null && (side === "input" ? config.query : config.lookup_query) == null)
    report.error("table", "table is required", side === "input" ? "set table or query" : "set table or lookup_query");
  const problem = table == null || (side === "output" && hasTokens(table)) ? undefined : validateTableName(table);
  if (problem) report.error("table", `invalid table name: ${problem}`, "create a view with such a name");
  if (side === "input") checkInput(config, report);
  else if (config.lookup_query != null) checkLookup(config, config.lookup_query, report);
  else checkInsert(config, report);
  return report.all;
}

function checkInput(config: Config, report: Diagnostics): void {
  const { cursor_column: column, select_columns: selected } = config;
  if (config.table != null && config.query != null)
    report.error("query", "query cannot be combined with table", "remove one of them");
  if (config.last != null && config.cursor_id != null)
    report.error("last", "the rows before the last ones would never be read", "remove cursor_id");
  if (config.last != null && (config.cursor_nulls ?? "skip") !== "skip")
    report.error("last", "a row without a cursor value is not among the last ones", "remove cursor_nulls");
  if (column == null) {
    if (config.last != null)
      report.error(
        "last",
        "the rows have no order",
        `set cursor_column=COLUMN, or use query=select * from ${config.table ?? "TABLE"} order by COLUMN desc limit ${config.last}`,
      );
    for (const option of [
      "cursor_nulls",
      "cursor_id",
      "checkpoint_store",
      "restart_if_empty",
      "max_polling_interval_ms",
    ] as const)
      if ((config[option] ?? false) !== false)
        report.error(option, `${option} needs cursor_column`, "name an increasing column");
    return;
  }
  if (!selected.split(",").some((name) => [column, "*"].includes(name.trim())))
    report.error("select_columns", `select_columns omits the cursor column "${column}"`, "add it");
  if ((config.cursor_id == null) !== (config.checkpoint_store == null)) {
    const message = "the position is not stored, so a restart reads the table from the beginning";
    report.warning("checkpoint_store", message, "set both cursor_id and checkpoint_store");
  }
  if (config.checkpoint_store != null && !/^[a-z][\w+.-]*:/i.test(config.checkpoint_store)) {
    const hint = "use a URL, such as file:///var/lib/mqb/cursors.json";
    report.error("checkpoint_store", "ClickHouse cannot store the position", hint);
  }
}

function checkLookup(config: Config, query: string, report: Diagnostics): void {
  parseLookup(query);
  for (const option of ["key", "columns", "apply_changes", "async_insert", "auto_create_table", "load_mode"] as const) {
    if (config[option]) report.error(option, `${option} cannot be combined with lookup_query`, "remove one of them");
  }
}

function checkInsert(config: Config, report: Diagnostics): void {
  const { columns } = config;
  if (config.binary_columns) report.error("binary_columns", "binary_columns has no effect on inserts", "remove it");
  if (config.load_mode && (hasTokens(config.table ?? "") || config.async_insert))
    report.error(
      "load_mode",
      "load_mode cannot be combined with a templated table or async_insert",
      "remove one of them",
    );
  if (columns && config.auto_create_table)
    report.error("auto_create_table", "auto_create_table cannot be combined with columns", "create the table first");
  if (columns && config.apply_changes)
    report.error("apply_changes", "apply_changes cannot be combined with columns", "map the fields with a transform");
  if (columns && Object.keys(columns).length === 0)
    report.error("columns", "columns is empty", "remove it to insert the payload's fields");
  for (const [name, value] of Object.entries(columns ?? {})) {
    if (parseColumn(value) !== value || !/\$\{(?:payload|metadata|message):/.test(value)) continue;
    const message = `the value of "${name}" is not a single token, so its tokens would be stored as text`;
    report.error("columns", message, "compute the value with an edit step, and name that field in one token");
  }
  if (config.async_insert && !config.wait_for_async_insert) {
    const message = "messages are acknowledged before ClickHouse has stored them, and can be lost";
    report.warning("wait_for_async_insert", message, "set it to true");
  }
  if (config.key != null) checkKey(config, report);
}

function checkKey(config: Config, report: Diagnostics): void {
  const { columns } = config;
  const names = keyNames(config.key);
  if (names.length === 0) report.error("key", "key names no column", "write the names, as in key=id");

  const unmapped = columns ? names.find((name) => !Object.hasOwn(columns, name)) : undefined;
  if (unmapped !== undefined) report.error("key", `columns omits the key column "${unmapped}"`, "add it");
  if (config.async_insert && !config.wait_for_async_insert)
    report.error("key", "inserts that are not awaited can be stored out of order", "set wait_for_async_insert to true");
}
