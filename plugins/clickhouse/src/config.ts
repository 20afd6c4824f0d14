import { checkTls, tlsSchema } from "@mqb/net";
import { proxySchema } from "@mqb/net/http-client";
import {
  type ChangeMode,
  type CheckContext,
  changeMode,
  type Diagnostic,
  Diagnostics,
  errors,
  field,
  hasTokens,
  milliseconds,
} from "@mqb/sdk";
import * as z from "zod";
import { parseColumn, parseLookup } from "./tokens.ts";

const INPUT = { "x-mqb-side": "input" } as const;
const OUTPUT = { "x-mqb-side": "output" } as const;
const identifier = z.string().regex(/^\w+$/, { error: "expected only letters, digits and underscores" });

export const schema = z.strictObject({
  url: z.string().meta({
    description: "The HTTP interface. Query parameters are sent as ClickHouse settings.",
    examples: ["http://localhost:8123"],
  }),
  username: z.string().nullish().meta({ description: "Default: the user in the URL, or `default`." }),
  password: z.string().nullish().meta({ secret: true, description: "Default: the password in the URL." }),
  database: z.string().min(1).nullish().meta({ description: "Default: `default`." }),
  table: z
    .string()
    .meta({ description: "`table` or `database.table`. An output accepts a template.", "x-mqb-template": "required" }),
  columns: z
    .record(identifier, z.string())
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "The value of each column: one token, such as `${payload:id}`, or a literal. Default: the payload is the row.",
    }),
  auto_create_table: field(z.boolean(), false, {
    ...OUTPUT,
    description: "Create a missing table, as a MergeTree, with the column types of a SQL, Parquet or ClickHouse input.",
  }),
  apply_changes: z
    .boolean()
    .nullish()
    .meta({
      ...OUTPUT,
      description:
        "Without `columns`: `true` applies change events from any input; `false` inserts them as ordinary rows. Default: the events of a CDC input are applied, and any other event fails.",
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
    description: "Required. A monotonically increasing integer, decimal, string, UUID, date or time column.",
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
  select_columns: field(
    z.string().regex(/^\s*(?:\*|\w+(?:\s*,\s*\w+)*)\s*$/, { error: "expected * or column names separated by commas" }),
    "*",
    { ...INPUT, description: "The columns to read, separated by commas. They must include `cursor_column`." },
  ),
  polling_interval_ms: field(milliseconds(), 100, { ...INPUT, description: "The delay after a poll without rows." }),
  max_polling_interval_ms: milliseconds()
    .nullish()
    .meta({ ...INPUT, description: "Double the delay after each poll without rows, up to this value." }),
  request_timeout_ms: milliseconds(1)
    .nullish()
    .meta({ description: "Fail a request if the server is silent for this long. Default: no limit." }),
  connect_timeout_ms: field(milliseconds(1), 10_000, {
    description: "The timeout for connecting and the first query.",
  }),
  tls: tlsSchema.nullish().meta({ description: "TLS settings for an `https://` URL." }),
  proxy: proxySchema,
  compression: field(z.enum(["none", "gzip", "lz4", "zstd"]), "gzip", {
    description: "The codec for inserts. Responses use gzip unless this is `none`.",
  }),
});

/** The configuration of `clickhouse` as a user writes it. */
export type ClickHouseConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

export function parseUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === "http:" || url?.protocol === "https:") return url;
  throw errors.INVALID_URL({ target: "ClickHouse", reason: "expected http://host:8123 or https://host:8443" });
}

export function validateTableName(name: string): string | undefined {
  return /^\w+(?:\.\w+)?$/.test(name)
    ? undefined
    : "expected table or database.table, in letters, digits and underscores";
}

/** A sink with `columns` only appends. */
export function changeModeOf(config: Config, context: Parameters<typeof changeMode>[1]): ChangeMode {
  return config.columns ? "append" : changeMode(config.apply_changes, context);
}

export function check(config: Config, { side }: CheckContext): Diagnostic[] {
  const report = new Diagnostics(checkTls(config.tls, ["tls"], "client"));
  if (parseUrl(config.url).protocol === "http:" && config.tls?.required)
    report.error("tls", "tls.required is set, but the URL begins with http://", "use https://");
  const problem = side === "output" && hasTokens(config.table) ? undefined : validateTableName(config.table);
  if (problem) report.error("table", `invalid table name: ${problem}`, "create a view with such a name");
  if (side === "input") checkInput(config, report);
  else if (config.lookup_query != null) checkLookup(config, config.lookup_query, report);
  else checkInsert(config, report);
  return report.all;
}

function checkInput(config: Config, report: Diagnostics): void {
  const { cursor_column: column, select_columns: selected } = config;
  if (column == null) report.error("cursor_column", "an input needs cursor_column", "name an increasing column");
  else if (!selected.split(",").some((name) => [column, "*"].includes(name.trim())))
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
  for (const option of ["columns", "apply_changes", "async_insert", "auto_create_table"] as const) {
    if (config[option]) report.error(option, `${option} cannot be combined with lookup_query`, "remove one of them");
  }
}

function checkInsert(config: Config, report: Diagnostics): void {
  const { columns } = config;
  if (columns && config.auto_create_table)
    report.error("auto_create_table", "auto_create_table cannot be combined with columns", "create the table first");
  if (columns && config.apply_changes)
    report.error("apply_changes", "apply_changes cannot be combined with columns", "map the fields with a transform");
  if (columns && Object.keys(columns).length === 0)
    report.error("columns", "columns is empty", "remove it to insert the payload's fields");
  for (const [name, value] of Object.entries(columns ?? {})) {
    if (typeof parseColumn(value) !== "string" || !/\$\{(?:payload|metadata|message):/.test(value)) continue;
    const message = `the value of "${name}" is not a single token, so it is stored literally`;
    report.warning("columns", message, "compute it with a transform middleware");
  }
  if (config.async_insert && !config.wait_for_async_insert) {
    const message = "messages are acknowledged before ClickHouse has stored them, and can be lost";
    report.warning("wait_for_async_insert", message, "set it to true");
  }
}
