import { isUtf8 } from "node:buffer";
import { type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import {
  ACCEPTED,
  batchSink,
  CHANGE_METADATA,
  type ChangeMode,
  changeToApply,
  type ConnectorContext,
  Destination,
  errors,
  failed,
  type MessageBatch,
  type Outcome,
  readChangeEvent,
  sessionKey,
  type Sink,
  type TableDescription,
  type Token,
  type Writer,
} from "@mqb/sdk";
import { type Change, ChangeWriter, changeVersion } from "./changes.ts";
import { type Client, quoteTable, type Settings } from "./client.ts";
import { createTableStatement, rowConverter } from "./column-types.ts";
import { type Config, changeModeOf, validateTableName } from "./config.ts";
import { parseRow } from "./convert.ts";
import { insertError, stopAtFirst } from "./errors.ts";
import { loadTable, type Table, validateRow } from "./table.ts";
import { parseColumn, tokenReader } from "./tokens.ts";

/** Some migrations cause no error, such as a narrowed type, so a cached schema also expires. */
const SCHEMA_MAX_AGE_MS = 1000;
const MAX_CACHED_TABLES = 1000;
const CHECKED_TABLES = sessionKey<Set<string>>("checked tables");

interface Row {
  readonly table: string;
  readonly fields: JsonObject;
  /** The payload, if it is inserted as it is. */
  readonly bytes?: Uint8Array;
  readonly change?: Change;
}

export const sink: Sink<Config, Client> = batchSink<Config, Client, Row>({
  capabilities: (config, context) => ({
    appliesChanges: changeModeOf(config, context) === "apply",
    confirms: !config.async_insert || config.wait_for_async_insert,
  }),
  async open(context) {
    const writer = new RowWriter(context);
    const { constant } = writer.destination;
    if (constant !== undefined && !context.config.auto_create_table) await writer.reload(constant, context.signal);
    return writer;
  },
});

class RowWriter implements Writer<Row> {
  /** The server parses an insert of this size as one block, so an invalid row leaves no other row behind. */
  readonly limits = { messages: 100_000, bytes: 16 << 20 };
  readonly destination: Destination;
  private readonly context: ConnectorContext<Config, Client>;
  private readonly mapping: readonly (readonly [column: string, value: Token | string])[] | undefined;
  private readonly settings: Settings;
  private readonly mode: ChangeMode;
  private readonly changes: ChangeWriter;
  private readonly tables = new Map<string, { readonly table: Table; readonly loadedAt: number }>();
  private input: readonly TableDescription[] | undefined;

  constructor(context: ConnectorContext<Config, Client>) {
    const { columns, table, async_insert: isAsync, wait_for_async_insert: waits } = context.config;
    this.context = context;
    // The name of a source table includes its schema. Any other value must stay within the database of the template.
    const mayQualify =
      table.includes(`\${metadata:${CHANGE_METADATA.table}}`) || table.replace(/\$\{[^}]*\}/g, "").includes(".");
    this.destination = new Destination(table, context, (name) =>
      name.includes(".") && !mayQualify ? "a value contains a dot" : validateTableName(name),
    );
    this.mode = changeModeOf(context.config, context);
    this.mapping = columns ? Object.entries(columns).map(([name, value]) => [name, parseColumn(value)]) : undefined;
    this.settings = { async_insert: isAsync ? "1" : "0", wait_for_async_insert: waits ? "1" : "0" };
    this.changes = new ChangeWriter(context.client, context.clock, context.stopsAtFailure === true);
  }

  groupBy(row: Row): string {
    return row.table;
  }

  toRecord(batch: MessageBatch, index: number): Row {
    const { target } = this.context;
    const table = this.destination.resolve(batch, index);
    const metadata = batch.metadata(index);
    if (!this.mapping) {
      const event = changeToApply(metadata, this.mode);
      const bytes = batch.payload(index);
      const fields = parseRow(bytes, target);
      return { table, fields, bytes, ...(event && { change: { event, version: changeVersion(event, metadata) } }) };
    }
    const read = tokenReader(batch, index, target);
    const fields = new Map<string, JsonValue>();
    for (const [column, token] of this.mapping) {
      const value = typeof token === "string" ? token : read(token);
      if (value !== undefined) fields.set(column, value);
      else if (
        typeof token !== "string" &&
        token.source.from === "payload" &&
        readChangeEvent(metadata)?.unchanged?.includes(token.source.path[0]!)
      ) {
        const reason = `the change event omits the unchanged value for the column "${column}"`;
        throw errors.REJECTED({ target, reason }, { hint: "set REPLICA IDENTITY FULL on the source table" });
      }
    }
    return { table, fields };
  }

  async write(records: readonly Row[], signal: AbortSignal): Promise<Outcome[]> {
    const { client, clock, target } = this.context;
    const name = records[0]!.table;
    const cached = this.tables.get(name);
    const isCached = cached !== undefined && clock.monotonic() - cached.loadedAt < SCHEMA_MAX_AGE_MS;
    let table = isCached ? cached.table : await this.reload(name, signal);
    const convert = this.mapping ? undefined : rowConverter(await this.describeInput(), table.columns);
    const rows = convert ? records.map((row) => withFields(row, convert(row.fields))) : records;
    const validate = () => rows.map(({ fields }) => validateRow(table, fields, target));
    let problems = validate();
    if (isCached && problems.some(Boolean)) {
      table = await this.reload(name, signal);
      problems = validate();
    }
    if (this.context.stopsAtFailure) stopAtFirst(problems, target);
    try {
      if (rows.some(({ change }) => change)) problems = await this.changes.write(table, rows, problems, signal);
      else {
        const valid = rows.filter((_, i) => !problems[i]).map((row) => row.bytes ?? this.encode(row, table));
        if (valid.length > 0) await client.insert(name, valid, this.settings, signal);
      }
    } catch (error) {
      throw insertError(error, target);
    }
    return problems.map((problem) => (problem ? failed(problem) : ACCEPTED));
  }

  /** Creates the table for an input that had no rows. */
  async flush(): Promise<void> {
    const { constant } = this.destination;
    if (constant !== undefined && this.context.config.auto_create_table && (await this.describeInput())?.columns.length)
      await this.createIfMissing(constant, this.context.signal);
  }

  async reload(name: string, signal: AbortSignal): Promise<Table> {
    const { client, clock, config, target } = this.context;
    if (config.auto_create_table) await this.createIfMissing(name, signal);
    const table = await loadTable(client, name, signal);
    const missing = this.mapping?.find(([column]) => !table.columns.has(column));
    if (missing) throw errors.NOT_FOUND({ target: `the column "${missing[0]}" of ${target}` });
    if (this.tables.size >= MAX_CACHED_TABLES) this.tables.clear();
    this.tables.set(name, { table, loadedAt: clock.monotonic() });
    return table;
  }

  private async describeInput(): Promise<TableDescription | undefined> {
    this.input ??= await this.context.describeInput();
    return this.input.length === 1 ? this.input[0] : undefined;
  }

  /** Checks each table once per route, so that a table that is dropped later is an environment fault. */
  private async createIfMissing(name: string, signal: AbortSignal): Promise<void> {
    const { client, log, session, target } = this.context;
    const checked = session.ensure(CHECKED_TABLES, () => new Set());
    if (checked.has(name)) return;
    const [found] = await client.objects<{ result: number }>(`EXISTS TABLE ${quoteTable(name)}`, { signal });
    if (!found?.result) {
      const source = await this.describeInput();
      if (!source?.columns.length || source.name !== undefined) {
        const reason = "auto_create_table needs the column types of a table, a query or a Parquet file as the input";
        throw errors.INVALID_CONFIG({ target, reason }, { hint: "create the table first" });
      }
      const statement = createTableStatement(name, source);
      await client.rows(statement, { signal });
      log.info(`created ${target}: ${statement}`);
    }
    if (checked.size < MAX_CACHED_TABLES) checked.add(name);
  }

  /** A missing value is NULL, or the column's default if it is not nullable. */
  private encode({ fields }: Row, table: Table): Buffer {
    const nulls = this.mapping!.filter(([name]) => !fields.has(name) && table.columns.get(name)!.nullable);
    return writeJson(new Map([...fields, ...nulls.map(([name]) => [name, null] as const)]));
  }
}

/** A row that is not UTF-8 was read as Latin-1, and is written the same way. */
function withFields(row: Row, fields: JsonObject): Row {
  const json = writeJson(fields);
  if (isUtf8(row.bytes!)) return { ...row, fields, bytes: json };
  // Characters above U+00FF come from escapes, such as the server's \u2028, and stand for their UTF-8 bytes.
  const text = json.toString().replace(/[\u0100-\uffff]+/g, (run) => Buffer.from(run).toString("latin1"));
  return { ...row, fields, bytes: Buffer.from(text, "latin1") };
}
