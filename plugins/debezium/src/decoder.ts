import { hash } from "node:crypto";
import { isJsonObject, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import {
  type InputCapabilities,
  Message,
  type MessageBatch,
  type MessageResult,
  type MiddlewareContext,
  sessionKey,
  type Stage,
} from "@mqb/sdk";
import {
  CHANGE_METADATA,
  CHANGE_PREFIX,
  type ChangeEvent,
  changeOrder,
  formatChangeKey,
  type TableDescription,
  writeChangeEvent,
} from "@mqb/sdk/tables";
import { avroSchemaOf } from "@mqb/sdk/unstable";
import { BoundedMap } from "./cache.ts";
import { isMysql, jsonText } from "./codecs.ts";
import { type Config, configuredKey } from "./config.ts";
import { asRejection, rejected } from "./errors.ts";
import { JSON_NULLS, partId, RECORD, SOURCE } from "./metadata.ts";
import { Placeholder } from "./placeholder.ts";
import { type Content, RecordReader } from "./record.ts";
import { type Row, RowDecoder } from "./row-decoder.ts";
import type { Schema } from "./schema.ts";

/** A decoded change, before it becomes a message. */
interface Change extends Pick<ChangeEvent, "operation" | "table" | "key" | "previousKey"> {
  readonly row: Row;
  readonly oldRow?: JsonObject | undefined;
  readonly source?: JsonObject | undefined;
  readonly isSnapshot?: boolean;
}

/** The parts of an envelope that concern one row. */
interface RowEvent {
  readonly op: string;
  readonly table: string;
  readonly source: JsonObject;
  readonly before: Row | undefined;
  readonly after: Row | undefined;
  readonly keyColumns: readonly string[];
}

/** The latest version of a table. */
interface Table {
  readonly schema: Schema | undefined;
  readonly rows: RowDecoder;
  keyColumns: readonly string[];
}

const MAX_REMEMBERED = 10_000;
const EMPTY_ROW: Row = { values: new Map(), unavailable: [], jsonNulls: [] };
/** Added to keys by the transform ByLogicalTableRouter. It is not a column. */
const ROUTER_FIELD = "__dbz__physicalTableIdentifier";
const FULL_IDENTITY = "set REPLICA IDENTITY FULL on the source table";
const WARNED = sessionKey("debezium schema warning");
/** Whether the last record had an envelope. Without envelopes, a tombstone is the only record of a delete. */
const HAS_ENVELOPES = sessionKey<boolean>("debezium envelopes");

/**
 * Turns Debezium's records into change events.
 *
 * Its state is bounded, and losing it loses no change: `tables` has the latest version of each table, for descriptions;
 * `deleted` has the keys whose tombstone is still to come, which would otherwise repeat the delete; `streams` has the table
 * of each topic, which a tombstone does not name.
 */
export class Decoder implements Stage {
  private readonly config: Config;
  private readonly context: MiddlewareContext<InputCapabilities>;
  private readonly placeholder: Placeholder;
  private readonly records = new RecordReader();
  private readonly tables = new BoundedMap<Table>(MAX_REMEMBERED);
  private readonly deleted = new BoundedMap<true>(MAX_REMEMBERED);
  private readonly streams = new BoundedMap<string>(MAX_REMEMBERED);

  constructor(config: Config, context: MiddlewareContext<InputCapabilities>) {
    this.config = config;
    this.context = context;
    this.placeholder = new Placeholder(config.placeholder);
  }

  process(batch: MessageBatch): MessageResult[] {
    const results: (Change[] | Error)[] = [];
    /** The index of the last record that was not skipped. */
    let previous = -1;
    for (let index = 0; index < batch.length; index++) {
      try {
        const changes = this.decode(batch.at(index));
        const [first] = changes;
        const isMoved = first?.operation === "insert" && first.row.unavailable.length > 0;
        if (isMoved) results[previous] = [joinKeyChange(results[previous], first)];
        results[index] = isMoved ? [] : changes;
        if (first) previous = index;
      } catch (error) {
        results[index] = asRejection(error);
        previous = index;
      }
    }
    return results.map((result, index) =>
      Array.isArray(result) ? result.map((change, part) => this.toMessage(batch.at(index), change, part)) : result,
    );
  }

  describe(table?: string): TableDescription[] {
    return (table === undefined ? [...this.tables.keys()] : [table]).flatMap((name) => {
      const known = this.tables.get(name);
      return known?.rows.columns ? [{ name, columns: known.rows.columns, primaryKey: known.keyColumns }] : [];
    });
  }

  private decode(message: Message): Change[] {
    const { value: envelope, schema } = this.records.read(message.payload);
    if (!envelope) return this.decodeTombstone(message);
    const op = envelope.get("op");
    if (op === "m" || (op === undefined && isNotice(envelope))) return [];
    const source = envelope.get("source");
    if (schema && isRowSchema(schema) && avroSchemaOf(message.payload) === undefined)
      return [this.decodeRow(message, envelope, schema)];
    if (typeof op !== "string" || !/^[crudt]$/.test(op) || !isJsonObject(source))
      throw rejected(
        "the payload is not a Debezium envelope, which has a source and an op of c, r, u, d, t or m",
        "remove the transform ExtractNewRecordState from the connector, or this step from the route",
      );
    this.context.session.set(HAS_ENVELOPES, true);
    return this.decodeEnvelope(message, envelope, schema, op, source);
  }

  /** A row without an envelope, as from Kafka Connect's JDBC source or the transform ExtractNewRecordState. */
  private decodeRow(message: Message, value: JsonObject, schema: Schema): Change {
    const name = schema.name?.replace(/^(?:.*\.)?([^.]+\.[^.]+)\.Value$/, "$1");
    const table = name ?? streamOf(message, undefined) ?? "records";
    const known = this.tableFor(table, schema, "");
    const isDelete = `${value.get("__deleted")}` === "true";
    known.keyColumns = this.keyColumns(message, table, isDelete ? "d" : "c");
    this.context.session.set(HAS_ENVELOPES, false);
    const row = known.rows.decode(value, this.placeholder);
    const key = keyOf(row.values, known.keyColumns, table);
    if (isDelete) return { operation: "delete", table, row, key };
    return { operation: row.unavailable.length > 0 ? "update" : "insert", table, row, key };
  }

  private decodeEnvelope(
    message: Message,
    envelope: JsonObject,
    schema: Schema | undefined,
    op: string,
    source: JsonObject,
  ): Change[] {
    const table = tableOf(source);
    if (op === "t") return [{ operation: "truncate", table, source, row: EMPTY_ROW }];
    const connector = `${source.get("connector")}`;
    const known = this.tableFor(table, schema, connector);
    const keyColumns = (known.keyColumns = this.keyColumns(message, table, op));
    const placeholder = op === "r" || isMysql(connector) ? undefined : this.placeholder;
    const [before, after] = ["before", "after"].map((name) => {
      const row = envelope.get(name) ?? null;
      if (row === null) return undefined;
      if (isJsonObject(row)) return known.rows.decode(row, placeholder);
      throw rejected(`${name} of ${table} is not an object`, "read MongoDB with the mongodb input instead of Debezium");
    });
    const event = { op, table, source, before, after, keyColumns };
    return op === "d" ? [this.toDelete(event)] : this.toWrites(event);
  }

  private tableFor(name: string, schema: Schema | undefined, connector: string): Table {
    const { config, context, tables } = this;
    let table = tables.get(name);
    if (table && table.schema === schema) return table;
    if (!schema && !config.types && context.session.first(WARNED))
      context.log.warn(
        `the events of ${name} have no schema, so decimals and binary values stay Base64, and dates and times stay numbers; set types, or set value.converter.schemas.enable=true on the connector`,
      );
    const fields =
      schema && isRowSchema(schema) ? schema.fields : schema?.fields?.find(({ field }) => field === "after")?.fields;
    table = { schema, rows: new RowDecoder(name, fields, connector, config), keyColumns: [] };
    tables.set(name, table);
    return table;
  }

  /** Also remembers what a later tombstone needs. */
  private keyColumns(message: Message, table: string, op: string): readonly string[] {
    const key = this.records.key(message.metadata);
    const columns = configuredKey(this.config, table) ?? (key && fieldsOf(key));
    if (!columns)
      throw rejected(
        `the key columns of ${table} are unknown, because the message has no Kafka key in JSON`,
        "set key, as in key: id; for a key in Avro, set decode_key: true on schema_registry",
      );
    const stream = streamOf(message, key);
    if (stream !== undefined && this.streams.get(stream) !== table) this.streams.set(stream, table);
    if (op === "d" && key?.value) this.deleted.set(`${stream} ${jsonText(key.value)}`, true);
    return columns;
  }

  private toWrites(event: RowEvent): Change[] {
    const { op, table, source, before, after, keyColumns } = event;
    if (!after) throw rejected(`an event of ${table} has no after`, "check the transforms of the connector");
    const change = { table, source, row: after, key: keyOf(after.values, keyColumns, table) };
    if (op !== "u") return [{ ...change, operation: "insert", isSnapshot: op === "r" }];
    if (keyColumns.length === 0) return [this.toDelete(event), { ...change, operation: "insert" }];
    const hasOldKey = before && keyColumns.every((name) => (before.values.get(name) ?? null) !== null);
    const previousKey = hasOldKey ? keyOf(before.values, keyColumns, table) : undefined;
    return [{ ...change, operation: "update", previousKey, oldRow: before?.values }];
  }

  private toDelete({ table, source, before, keyColumns }: RowEvent): Change {
    if (!before) throw rejected(`an event of ${table} has no before, so its row is unknown`, FULL_IDENTITY);
    const key = keyOf(before.values, keyColumns, table);
    // Unless PostgreSQL logs the whole row, Debezium invents the other values: defaults, zeros and empty strings.
    const isKeyOnly = key !== undefined && source.get("connector") === "postgresql" && !this.config.old_values;
    const values = new Map([...before.values].filter(([name]) => !isKeyOnly || keyColumns.includes(name)));
    const row = { values, unavailable: [], jsonNulls: before.jsonNulls.filter((name) => values.has(name)) };
    return { operation: "delete", table, source, key, row, oldRow: values };
  }

  /** Compaction can remove a delete event before it is read, and leaves its tombstone. */
  private decodeTombstone(message: Message): Change[] {
    const key = this.config.tombstones ? this.records.key(message.metadata) : undefined;
    const hasKey = message.metadata.has(RECORD.key) || message.metadata.has(RECORD.keyBase64);
    if (!key && hasKey && this.config.tombstones && !this.context.session.get(HAS_ENVELOPES))
      throw rejected(
        "a tombstone has no key in JSON, so the row that it deletes is unknown",
        "use the JsonConverter for keys, or set tombstones: false to keep deleted rows",
      );
    if (!key?.value) return [];
    const stream = streamOf(message, key);
    if (this.deleted.delete(`${stream} ${jsonText(key.value)}`)) return [];
    // By default, a topic is named prefix.schema.table.
    const table = stream && (this.streams.get(stream) ?? /\.([^.]+\.[^.]+)$/.exec(stream)?.[1]);
    const known = table === undefined ? undefined : this.tables.get(table);
    const rows = known?.rows ?? new RowDecoder(table, key.schema?.fields, "", this.config);
    const row = rows.decode(new Map(fieldsOf(key).map((name) => [name, key.value!.get(name)!])));
    const columns = configuredKey(this.config, table ?? "") ?? fieldsOf(key);
    if (columns.length === 0) return [];
    if (table !== undefined && !known) this.tables.set(table, { schema: key.schema, rows, keyColumns: columns });
    return [{ operation: "delete", table, row, key: keyOf(row.values, columns, table ?? "a tombstone") }];
  }

  private toMessage(original: Message, change: Change, part: number): Message {
    const { row, oldRow, source } = change;
    const metadata = new Map([...original.metadata].filter(([name]) => !isReplaced(name)));
    const identity = (): string => (this.context.below.stableIds ? original.id : hash("sha256", original.payload));
    writeChangeEvent(metadata, {
      ...change,
      unchanged: row.unavailable,
      oldRow: oldRow && this.config.old_values ? jsonText(oldRow) : undefined,
      position: change.isSnapshot ? undefined : `${identity()}#${part}`,
      order: source && orderOf(source, change.isSnapshot === true, part),
    });
    if (source) metadata.set(SOURCE, jsonText(source));
    if (row.jsonNulls.length > 0) metadata.set(JSON_NULLS, JSON.stringify(row.jsonNulls));
    return new Message(writeJson(row.values), metadata, partId(original.id, part));
  }
}

/**
 * Debezium writes a change of the key as a delete and a create. If the create lacks values, only the stored row has them,
 * so the pair must be applied as one update.
 */
function joinKeyChange(previous: readonly Change[] | Error | undefined, create: Change): Change {
  const removal = Array.isArray(previous) ? (previous[0] as Change | undefined) : undefined;
  const positionOf = ({ source }: Change): string => `${source?.get("lsn") ?? source?.get("scn")}`;
  if (removal?.operation === "delete" && removal.table === create.table && positionOf(removal) === positionOf(create))
    return { ...create, operation: "update", previousKey: removal.key, oldRow: removal.oldRow };
  throw rejected(
    `the new row ${create.key} of ${create.table} lacks ${create.row.unavailable.join(", ")}, because an update changed its key and the delete event is not next to it in the batch`,
    `${FULL_IDENTITY}, and send the row again with an incremental snapshot`,
  );
}

/** Whether a schema describes the columns of a row, and not an envelope or another record of Debezium. */
function isRowSchema({ name, fields }: Schema): boolean {
  if (!fields || name?.startsWith("io.debezium.") || name?.endsWith(".Envelope")) return false;
  return !fields.some((one) => one.field === "after" && one.fields !== undefined);
}

/** Whether a record is a heartbeat, a transaction boundary or a schema change. */
function isNotice(record: JsonObject): boolean {
  const status = record.get("status");
  if (status === "BEGIN" || status === "END") return record.has("id") && record.has("event_count");
  return (record.size === 1 && record.has("ts_ms")) || (record.has("ddl") && record.has("databaseName"));
}

/** The metadata of the sender that must not describe the decoded event. */
function isReplaced(name: string): boolean {
  // This one describes the transport, and can only make a sink more careful.
  if (name === CHANGE_METADATA.ordering) return false;
  return name.startsWith(CHANGE_PREFIX) || name === JSON_NULLS || name === SOURCE || name === RECORD.tombstone;
}

/** Uses the log position of PostgreSQL, MySQL, Oracle or SQL Server, and otherwise the time of the change. */
function orderOf(source: JsonObject, isSnapshot: boolean, part: number): string {
  const text = (name: string): string => `${source.get(name) ?? ""}`;
  const number = (name: string): bigint => BigInt(/\d{1,19}$/.exec(text(name))?.[0] ?? 0);
  const phase = isSnapshot ? 0 : 1;
  if (source.has("commit_lsn"))
    return `${text("commit_lsn")}-${phase}-${text("change_lsn")}-${changeOrder(number("event_serial_no"), part)}`;
  if (source.has("pos")) return changeOrder(number("file"), number("pos"), phase, number("row"), part);
  const log = ["lsn", "scn", "ts_ms"].find((name) => source.get(name) != null) ?? "ts_ms";
  return changeOrder(number(log), phase, number("ord"), part);
}

function tableOf(source: JsonObject): string {
  const table = source.get("table") ?? source.get("collection");
  const schema = source.get("schema") || source.get("keyspace") || source.get("db");
  if (typeof table !== "string" || table === "")
    throw rejected("the envelope has no source.table", "check the transforms of the connector");
  return typeof schema === "string" && schema !== "" ? `${schema}.${table}` : table;
}

function fieldsOf(key: Content): string[] {
  return [...(key.value?.keys() ?? [])].filter((name) => name !== ROUTER_FIELD);
}

/** The name of the key's schema, which is that of the table's default topic, or else the actual topic. */
function streamOf({ metadata }: Message, key: Content | undefined): string | undefined {
  return key?.schema?.name?.replace(/\.Key$/, "") ?? metadata.get(RECORD.sourceTopic) ?? metadata.get(RECORD.topic);
}

function keyOf(row: JsonObject, columns: readonly string[], table: string): string | undefined {
  const columnValue = (name: string): JsonValue => {
    const value = row.get(name);
    if (value !== undefined) return value;
    throw rejected(`an event of ${table} lacks the key column ${name}`, "set key to the columns of the primary key");
  };
  return columns.length === 0 ? undefined : formatChangeKey(columns.map((name) => [name, jsonText(columnValue(name))]));
}
