import { isUtf8 } from "node:buffer";
import { type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import {
  ACCEPTED,
  asBuffer,
  batchSink,
  classifyError,
  type ConnectorContext,
  Destination,
  errors,
  failed,
  isMqbError,
  type MessageBatch,
  type Metadata,
  type MqbError,
  type Outcome,
  type Sink,
  type Writer,
} from "@mqb/sdk";
import { onlyInserts } from "@mqb/sdk/commands";
import {
  CHANGE_METADATA,
  type ChangeEvent,
  type ChangeMode,
  changeToApply,
  declareEmptiness,
  declareUpserts,
  earlierRowsWarning,
  findsEarlierRows,
  InputTables,
  parseRowObject,
  readChangeEvent,
  stringRuleOf,
  type TableDescription,
} from "@mqb/sdk/tables";
import { changeErrors, declareTypedCells, logNoTable, logsChangesByDefault, type Token } from "@mqb/sdk/unstable";
import { loadEngine, tableExists } from "./catalog.ts";
import { type Change, ChangeWriter, changeVersion } from "./changes.ts";
import { type Client, quoteTable, type Settings } from "./client.ts";
import { withColumnNames } from "./column-names.ts";
import { type Config, changeModeOf, validateTableName } from "./config.ts";
import { classify, insertError, stopAtFirst } from "./errors.ts";
import { openLoad } from "./load.ts";
import { isText, parseRow, writeRow } from "./row.ts";
import { rejectStoredKeys } from "./stored-keys.ts";
import { storedKinds } from "./stored-kinds.ts";
import { type Column, loadTable, type Table, validateRow } from "./table.ts";
import { layoutOf, type Sample, TableSchema } from "./table-schema.ts";
import { parseColumn, tokenReader } from "./tokens.ts";
import { checkKeyedTable, idempotenceOf, UpsertKey } from "./upsert-key.ts";
import { rowConverter } from "./write-values.ts";

/** Some migrations cause no error, such as a narrowed type, so a cached schema also expires. */
const SCHEMA_MAX_AGE_MS = 1000;
const MAX_CACHED_TABLES = 1000;
const BACKSLASH = 0x5c;

interface Row {
  readonly table: string;
  /** For a delete, only the key. */
  readonly fields: JsonObject;
  /** The payload, while it has the same values as `fields`. */
  readonly bytes?: Uint8Array | undefined;
  readonly metadata?: Metadata;
  readonly source?: TableDescription | undefined;
  readonly change?: Change | undefined;
}

/** The rows of one write, converted for a table. */
interface Prepared {
  readonly table: Table;
  readonly rows: readonly Row[];
  /** Why each row cannot be stored. */
  readonly problems: (MqbError | undefined)[];
}

export const sink: Sink<Config, Client> = batchSink<Config, Client, Row>({
  capabilities: (config, context) => ({
    appliesChanges: changeModeOf(config, context) === "apply",
    emptiesOnRecopy: changeModeOf(config, context) === "apply",
    completesUpdates: changeModeOf(config, context) === "apply",
    confirms: !config.async_insert || config.wait_for_async_insert,
    idempotent: idempotenceOf(config),
    payloadOnly: true,
    load: config.load_mode ? { setting: "load_mode: replace", replaces: true } : undefined,
  }),
  // Each batch creates a part.
  hints: () => ({ defaultBatchSize: 8192 }),
  open: (context) => (context.config.load_mode ? openLoad(context, openWriter) : openWriter(context)),
});

/** @param exists The table must not be created, even with `auto_create_table`. */
async function openWriter(context: ConnectorContext<Config, Client>, exists = false): Promise<RowWriter> {
  const writer = new RowWriter(context);
  const { constant } = writer.destination;
  if (constant !== undefined && exists) await writer.schema?.readOwnership(constant, context.signal);
  if (constant !== undefined && !context.config.auto_create_table) await writer.reload(constant, context.signal);
  if (
    constant !== undefined &&
    context.config.key != null &&
    (await tableExists(context.client, constant, context.signal))
  )
    await checkKeyedTable(context, constant, changeModeOf(context.config, context) === "apply", context.signal);
  if (!context.config.columns)
    declareTypedCells(context, async () => (constant === undefined ? undefined : await storedKinds(context, constant)));
  if (constant !== undefined && !context.config.load_mode) {
    declareEmptiness(context, context.target, () => lacksRows(context, constant));
    declareUpserts(context, () => replacesRows(context, constant));
  }
  if (context.config.key != null) declareUpserts(context, async () => true);
  return writer;
}

/** Whether the table is a ReplacingMergeTree, or will be created as one. */
async function replacesRows(context: ConnectorContext<Config, Client>, name: string): Promise<boolean> {
  const { client, config, routeInput, signal } = context;
  if (await tableExists(client, name, signal)) return (await loadEngine(client, name, [], signal)).isReplacing;

  const hasKey = Boolean((await context.tables.describeInput())[0]?.primaryKey?.length);
  return config.auto_create_table === true && routeInput?.rereadsRows === true && hasKey;
}

/** Only a MergeTree is known to retain its rows. A Null table, for example, passes them to its views. */
async function lacksRows({ client, signal, target }: ConnectorContext<Config, Client>, name: string): Promise<boolean> {
  const table = quoteTable(name);
  try {
    if (!(await tableExists(client, name, signal))) return true;
    if (!(await loadEngine(client, name, [], signal)).isMergeTree) return false;
    return (await client.rows(`SELECT 1 FROM ${table} LIMIT 1`, { signal })).length === 0;
  } catch (cause) {
    const error = classifyError(cause, target, classify);
    if (error.code === errors.PERMISSION_DENIED.code) return false;
    throw error;
  }
}

class RowWriter implements Writer<Row> {
  /** The server parses an insert of this size as one block, so an invalid row leaves no other row behind. */
  readonly limits = { messages: 100_000, bytes: 16 << 20 };
  readonly destination: Destination;
  private readonly context: ConnectorContext<Config, Client>;
  private readonly mapping: readonly (readonly [column: string, value: Token | string])[] | undefined;
  private readonly settings: Settings;
  private readonly mode: ChangeMode;
  private readonly changes: ChangeWriter;
  private readonly key: UpsertKey | undefined;
  private readonly tables = new Map<string, { readonly table: Table; readonly loadedAt: number }>();
  private readonly inputs: InputTables;
  /** Set with `auto_create_table`. */
  readonly schema: TableSchema | undefined;
  /** The columns for which a NULL array has been reported. */
  private readonly filledArrays = new Set<string>();
  private hasReportedSkip = false;
  hasRows = false;

  constructor(context: ConnectorContext<Config, Client>) {
    const { columns, async_insert: isAsync, wait_for_async_insert: waits } = context.config;
    const table = context.config.table!;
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
    this.key = context.config.key == null ? undefined : new UpsertKey(context, this.mode === "apply");
    this.inputs = new InputTables(context);
    this.schema = context.config.auto_create_table ? new TableSchema(context, this.mode === "apply") : undefined;
  }

  async beforeBatch(batch: MessageBatch): Promise<void> {
    this.hasRows = true;
    if (!this.mapping) await this.inputs.load(batch);

    const { constant } = this.destination;
    if (constant !== undefined && !this.mapping) await this.schema?.readPrefix(constant, batch);
  }

  groupBy(row: Row): string {
    return row.table;
  }

  toRecord(batch: MessageBatch, index: number): Row {
    const { target } = this.context;
    const table = this.destination.resolve(batch, index);
    const metadata = batch.metadata(index);
    if (!this.mapping) {
      const source = this.inputs.of(metadata);
      const event = withoutRowKey(changeToApply(metadata, this.mode), source);
      const change = event && { event, version: changeVersion(event, metadata) };
      const { fields, bytes } = readPayload(batch.payload(index), event, target);
      if (!change) this.key?.requireKey(fields);
      return { table, change, metadata, source, fields, bytes };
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
    const { client, target } = this.context;
    const { table: name, source } = records.at(-1)!;
    const hasRows = async () => !(await lacksRows(this.context, name));
    if (this.destination.constant === undefined && !this.key && (await findsEarlierRows(this.context, name, hasRows)))
      this.context.log.warn(earlierRowsWarning(`the table ${name}`));

    if (this.schema && !(await this.schema.ensure(name, source, records.map(toSample), signal))) {
      const error = errors.REJECTED({ target, reason: "the payload has no fields that a table can be created from" });
      return records.map(({ change }) => (change?.event.operation === "truncate" ? ACCEPTED : failed(error)));
    }
    await this.key?.checkTable(name, source, records, signal);
    const prepared = await this.prepare(records, signal);
    const { table, rows } = prepared;
    if (table.isLenient && table.skipsUnknownFields) this.warnOfSkippedField(table, rows);
    let { problems } = prepared;
    if (onlyInserts(this.context)) await rejectStoredKeys(this.context, table, rows, problems, signal);
    if (this.context.stopsAtFailure) stopAtFirst(problems, target);
    try {
      if (rows.some(({ change }) => change)) problems = await this.changes.write(table, rows, problems, signal);
      else {
        const valid = rows.filter((_, i) => !problems[i]).map((row) => row.bytes ?? this.encode(row, table));
        // A batch of a partitioned source can span more partitions than an insert may by default.
        const settings = {
          ...table.settings,
          ...this.settings,
          ...(layoutOf(source) && { max_partitions_per_insert_block: "0" }),
        };
        if (valid.length > 0) await client.insert(name, valid, settings, signal);
      }
    } catch (error) {
      throw insertError(error, target);
    }
    return problems.map((problem) => (problem ? failed(problem) : ACCEPTED));
  }

  /** Creates the table for an input that had no rows. A flush can overtake a write, whose rows must decide the types. */
  async flush(): Promise<void> {
    const { constant } = this.destination;
    if (constant === undefined || !this.schema || this.hasRows) return;
    const [source, other] = await this.context.tables.describeInput();
    if (!source || other || this.hasRows) return;

    const exists = await this.schema.ensure(constant, source, [], this.context.signal);
    if (!exists && source.untyped) logNoTable(this.context, this.context.target);
  }

  async reload(name: string, signal: AbortSignal): Promise<Table> {
    const { client, clock, config, target } = this.context;
    const format = config.value_format ?? (this.mode === "apply" ? "standard" : "mq_bridge");
    // A table that the route may alter gets new and wider columns instead.
    const isLenient = format === "mq_bridge" && !this.schema?.owns(name);
    const table = await loadTable(client, name, isLenient, signal);
    if (!this.mapping && logsChangesByDefault(config.apply_changes, this.mode, this.context))
      await this.rejectFormerMirror(table, signal);

    const missing = this.mapping?.find(([column]) => !table.columns.has(column));
    if (missing) throw errors.NOT_FOUND({ target: `the column "${missing[0]}" of ${target}` });
    if (this.tables.size >= MAX_CACHED_TABLES) this.tables.clear();
    this.tables.set(name, { table, loadedAt: clock.monotonic() });
    return table;
  }

  /** Throws for a table that is made for applied changes. An inserted event has no version, so the stored row would replace it. */
  private async rejectFormerMirror({ name, columns }: Table, signal: AbortSignal): Promise<void> {
    const { client, target } = this.context;
    const { versioning } = await loadEngine(client, name, [...columns.values()], signal);
    if (!versioning) return;

    const evidence = `it is a ReplacingMergeTree(${versioning.version}, ${versioning.deleted})`;
    throw changeErrors.WERE_APPLIED({ target, evidence });
  }

  /** Before it rejects a row, reloads the schema, and then alters the table as far as the route may. */
  private async prepare(records: readonly Row[], signal: AbortSignal): Promise<Prepared> {
    const { table: name, source } = records.at(-1)!;
    const cached = this.tables.get(name);
    if (cached && this.context.clock.monotonic() - cached.loadedAt < SCHEMA_MAX_AGE_MS) {
      const prepared = this.convert(records, cached.table);
      if (!prepared.problems.some(Boolean)) return prepared;
    }
    const prepared = this.convert(records, await this.reload(name, signal));
    if (!prepared.problems.some(Boolean) || !this.schema) return prepared;
    const isAltered = await this.schema.evolve(prepared.table, source, records.map(toSample), signal);
    return isAltered ? this.convert(records, await this.reload(name, signal)) : prepared;
  }

  private convert(records: readonly Row[], table: Table): Prepared {
    const { target } = this.context;
    const ruleOf = (source: TableDescription | undefined) => this.schema && stringRuleOf(this.context, source);
    const sources = this.mapping ? [] : [...new Set(records.map(({ source }) => source))];
    const converters = new Map(sources.map((source) => [source, rowConverter(source, table, ruleOf(source), target)]));
    const arrays = [...table.columns.values()].filter(({ type }) => type.startsWith("Array("));
    const fillsArrays = arrays.length > 0 && this.context.config.nullable_arrays === "array";
    const { schema } = this;
    const named = schema ? records.map((row) => withColumnFields(row, table, schema)) : records;
    const rows = named.map((row) => (fillsArrays ? this.withEmptyArrays(row, arrays) : row));
    const problems = rows.map((record, i) => {
      const convert = converters.get(record.source);
      try {
        if (convert) rows[i] = convertRow(record, convert);
      } catch (error) {
        if (isMqbError(error)) return error;
        throw error;
      }
      const { fields, change } = rows[i]!;
      return (change ? undefined : this.key?.validate(table, fields)) ?? validateRow(table, fields, target);
    });
    return { table, rows, problems };
  }

  private warnOfSkippedField({ columns }: Table, rows: readonly Row[]): void {
    for (const { fields } of this.hasReportedSkip ? [] : rows)
      for (const name of fields.keys()) {
        if (columns.has(name)) continue;
        this.hasReportedSkip = true;
        this.context.log.warn(
          `${this.context.target} has no column for ${JSON.stringify(name.slice(0, 100))}: such fields are omitted; add the column, or set value_format: standard to reject their rows`,
        );
        return;
      }
  }

  private withEmptyArrays(row: Row, arrays: readonly Column[]): Row {
    const names = arrays.flatMap(({ name }) => (row.fields.get(name) === null ? name : []));
    if (names.length === 0) return row;
    for (const name of names.filter((one) => !this.filledArrays.has(one))) {
      this.filledArrays.add(name);
      this.context.log.warn(
        `NULL in the column "${name}" of ${this.context.target} is stored as [], because an Array cannot be NULL; nullable_arrays=json creates a column of JSON text instead`,
      );
    }
    const fields = new Map<string, JsonValue>([...row.fields, ...names.map((name): [string, JsonValue] => [name, []])]);
    return { ...row, fields, bytes: undefined };
  }

  /** With `columns`, a missing value is NULL, or the column's default if it is not nullable. */
  private encode({ fields }: Row, table: Table): Buffer {
    const nulls = this.mapping?.filter(([name]) => !fields.has(name) && table.columns.get(name)!.nullable) ?? [];
    return writeRow(
      nulls.length === 0 ? fields : new Map([...fields, ...nulls.map(([name]) => [name, null] as const)]),
    );
  }
}

/** The events of a table without a primary key can have the whole row as their key. Equal rows would become one. */
function withoutRowKey(event: ChangeEvent | undefined, source: TableDescription | undefined): ChangeEvent | undefined {
  const key = source?.primaryKey.length === 0 && source.columns.length > 0 ? parseRowObject(event?.key) : undefined;
  const isRow = key !== undefined && source!.columns.every(({ name }) => key.has(name));
  return isRow ? { ...event!, key: undefined, previousKey: undefined } : event;
}

function readPayload(bytes: Uint8Array, event: ChangeEvent | undefined, target: string): Pick<Row, "fields" | "bytes"> {
  // The payload of a delete has null in the other columns.
  if (event?.operation === "delete") return { fields: parseRowObject(event.key) ?? new Map() };
  const fields = parseRow(bytes, target);
  // The server would store bytes that are not UTF-8.
  if (mayEscapeSurrogate(asBuffer(bytes)) && isUtf8(bytes) && !isText(fields))
    throw errors.REJECTED({ target, reason: "a string has an unpaired surrogate" });
  return { fields, bytes };
}

function mayEscapeSurrogate(json: Buffer): boolean {
  return json.includes(BACKSLASH) && (json.includes("\\ud") || json.includes("\\uD"));
}

/** Gives the fields the names of their columns, and removes those that wait for one. */
function withColumnFields(row: Row, table: Table, schema: TableSchema): Row {
  const fields = schema.withoutPendingFields(table, row.source, withColumnNames(row.fields, table.columns));
  return fields === row.fields ? row : { ...row, fields, bytes: undefined };
}

function toSample({ fields, change }: Row): Sample {
  return { fields, event: change?.event };
}

function convertRow(row: Row, convert: ReturnType<typeof rowConverter>): Row {
  const fields = convert(row.fields, row.metadata);
  const { change } = row;
  if (!change) return fields === row.fields ? row : { ...row, fields, bytes: undefined };
  const convertKey = (key: string | undefined) => key && writeJson(convert(parseRowObject(key)!)).toString();
  const { key, previousKey } = change.event;
  const event = { ...change.event, key: convertKey(key), previousKey: convertKey(previousKey) };
  return { ...row, fields, change: { ...change, event } };
}
