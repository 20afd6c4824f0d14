import {
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  jsonEquals,
  parseJson,
  parsePlainJson,
} from "@mqb/json";
import {
  batchOf,
  Message,
  type MessageBatch,
  type OpenContext,
  type Rejection,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import {
  CHANGE_METADATA,
  CHANGE_PREFIX,
  type ChangeEvent,
  type ChangeMode,
  changeMode,
  changeToApply,
  type TableDescription,
} from "@mqb/sdk/tables";
import { SOURCE_PART } from "@mqb/sdk/unstable";
import { BoundedMap } from "./cache.ts";
import { jsonText } from "./codecs.ts";
import type { Config } from "./config.ts";
import { asRejection, rejected } from "./errors.ts";
import { JSON_NULLS, partId, RECORD, SOURCE } from "./metadata.ts";
import { Placeholder } from "./placeholder.ts";
import { RowEncoder } from "./row-encoder.ts";
import type { Field, Schema } from "./schema.ts";
import { SOURCE_FIELD, sourceOf } from "./source.ts";

/** A message as it was received. An ordinary message is an insert without a position. */
interface Input {
  readonly message: Message;
  readonly event: ChangeEvent;
  readonly table: string;
  readonly row: JsonObject;
}

/** An envelope in mqb's value forms. */
interface Draft {
  readonly op: "c" | "r" | "u" | "d" | "t";
  readonly key?: JsonObject | undefined;
  readonly before?: JsonObject | undefined;
  readonly after?: JsonObject | undefined;
  /** For the two halves of a key change: the header that has the other key. */
  readonly otherKey?: readonly [header: string, key: JsonObject];
}

interface Table {
  readonly description: TableDescription | undefined;
  /** `undefined` with `schema: false`. */
  readonly rows: RowEncoder | undefined;
  /** The fields that the description had, or that it still lacked after it was read again. */
  readonly seen: Set<string>;
  /** Serialized schemas, by what they depend on. */
  readonly schemas: BoundedMap<string>;
}

const MAX_TABLES = 10_000;
const MAX_SCHEMAS = 16;
const MAX_SEEN_FIELDS = 10_000;
const REPLACED: ReadonlySet<string> = new Set([
  RECORD.key,
  RECORD.keyBase64,
  RECORD.nullKey,
  RECORD.tombstone,
  JSON_NULLS,
  SOURCE,
]);

/**
 * Turns change events into Debezium's records. It caches the description of each table, and reads it again when a message
 * has a new field or does not fit it.
 */
export class Encoder implements Stage {
  private readonly config: Config;
  private readonly context: OpenContext;
  private readonly mode: ChangeMode;
  private readonly name: string;
  private readonly placeholder: Placeholder;
  private readonly tables = new BoundedMap<Table>(MAX_TABLES);

  constructor(config: Config, context: OpenContext) {
    this.config = config;
    this.context = context;
    this.mode = changeMode(config.apply_changes, context);
    this.name = config.name ?? context.route;
    this.placeholder = new Placeholder(config.placeholder);
  }

  /** Returns a `StageResult`, because the adapter would restore the change metadata of the additional messages. */
  async process(batch: MessageBatch): Promise<StageResult> {
    const now = JsonNumber.of(BigInt(Math.floor(this.context.clock.now())));
    const messages: Message[] = [];
    const origins: number[] = [];
    const failures: Rejection[] = [];
    for (let index = 0; index < batch.length; index++) {
      const input = attempt(() => this.read(batch.at(index)));
      let result = input instanceof Error ? input : this.encodeCached(input, now);
      if (!(input instanceof Error) && !Array.isArray(result)) {
        const table = await this.loadTable(input);
        result = attempt(() => this.encode(input, table, now));
      }
      if (!Array.isArray(result)) failures.push({ index, error: result });
      else for (const message of result) origins[messages.push(message) - 1] = index;
    }
    const encoded = batchOf(messages);
    const { locate } = batch;
    encoded.locate = locate && ((index) => locate(origins[index]!));
    return { batch: encoded, origins: Uint32Array.from(origins), rejected: failures };
  }

  private read(message: Message): Input {
    const event = changeToApply(message.metadata, this.mode) ?? { operation: "insert" };
    const table = event.table ?? this.config.table;
    if (table == null) throw rejected("the message is not a change event of a table", "set table, as in public.orders");
    const isKeyOnly = message.payload.length === 0 && event.operation === "delete" && event.key !== undefined;
    return { message, event, table, row: objectOf(isKeyOnly ? event.key! : message.payload) };
  }

  /** Returns `undefined` or an error if the table must be described first. */
  private encodeCached(input: Input, now: JsonNumber): Message[] | Error | undefined {
    const table = this.tables.get(input.table);
    if (!table) return undefined;
    if (table.description) for (const name of input.row.keys()) if (!table.seen.has(name)) return undefined;
    return attempt(() => this.encode(input, table, now));
  }

  private async loadTable({ table: name, event, row }: Input): Promise<Table> {
    const { config } = this;
    const [found, other] = await this.context.tables.describeInput(event.table);
    const description = other || found?.untyped ? undefined : found;
    const earlier = this.tables.get(name)?.seen ?? new Set();
    const seen = new Set([...(earlier.size < MAX_SEEN_FIELDS ? earlier : []), ...row.keys()]);
    const rows = config.schema ? new RowEncoder(name, description, config, this.placeholder) : undefined;
    const table = { description, rows, seen, schemas: new BoundedMap<string>(MAX_SCHEMAS) };
    this.tables.set(name, table);
    return table;
  }

  private encode(input: Input, table: Table, now: JsonNumber): Message[] {
    const { id, metadata: original } = input.message;
    const kept = [...original].filter(([name]) => isKept(name));
    const records: [payload: string, metadata: Map<string, string>][] = [];
    for (const draft of draftsOf(input, table.description)) {
      const metadata = new Map(kept);
      const { key, otherKey } = draft;
      if (key) metadata.set(RECORD.key, this.encodeKey(key, input.table, table));
      else metadata.set(RECORD.nullKey, "true");
      if (otherKey) metadata.set(otherKey[0], jsonText(table.rows?.encode(otherKey[1], []) ?? otherKey[1]));
      records.push([this.encodeValue(draft, input, table, now), metadata]);
      if (draft.op === "d" && key && this.config.tombstones)
        records.push(["", new Map(metadata).set(RECORD.tombstone, "true")]);
    }
    const outer = original.has(SOURCE_PART) ? `${original.get(SOURCE_PART)}.` : "";
    return records.map(([payload, metadata], part) => {
      if (this.context.positions && records.length > 1) metadata.set(SOURCE_PART, `${outer}${part}`);
      return new Message(payload, metadata, partId(id, part));
    });
  }

  private encodeKey(key: JsonObject, name: string, { rows, schemas }: Table): string {
    if (!rows) return jsonText(key);
    const columns = [...key.keys()];
    const schema = schemas.ensure(JSON.stringify(columns), () => {
      const all = rows.fields(columns, columns, []);
      const fields = columns.map((column) => all.find(({ field }) => field === column)!);
      return JSON.stringify({ type: "struct", fields, optional: false, name: `${this.name}.${name}.Key` });
    });
    return `{"schema":${schema},"payload":${jsonText(rows.encode(key, []))}}`;
  }

  private encodeValue({ op, key, before, after }: Draft, input: Input, table: Table, now: JsonNumber): string {
    const { rows, schemas } = table;
    const { metadata } = input.message;
    const unchanged = (after && input.event.unchanged) ?? [];
    const jsonNulls = parsePlainJson(metadata.get(JSON_NULLS) ?? "[]") as string[];
    const convert = (row: JsonObject) =>
      rows?.encode(row, unchanged, row === input.row ? jsonNulls : []) ?? new Map(row);
    const newRow = after && convert(after);
    for (const name of unchanged)
      if ((newRow!.get(name) ?? null) === null) newRow!.set(name, rows?.placeholderOf(name) ?? this.config.placeholder);
    const database = this.config.database ?? undefined;
    const origin = { name: this.name, database, table: input.table, isSnapshot: op === "r", now };
    const envelope = jsonText(
      new Map<string, JsonValue>([
        ["before", before ? convert(before) : null],
        ["after", newRow ?? null],
        ["source", sourceOf(metadata, origin)],
        ["op", op],
        ["ts_ms", now],
      ]),
    );
    if (!rows) return envelope;
    const names = [...(before?.keys() ?? []), ...(after?.keys() ?? [])];
    const columns = [...(key?.keys() ?? [])];
    const schema = schemas.ensure(JSON.stringify([names, columns, unchanged]), () =>
      JSON.stringify(envelopeSchema(`${this.name}.${input.table}`, rows.fields(names, columns, unchanged))),
    );
    return `{"schema":${schema},"payload":${envelope}}`;
  }
}

/** Returns the envelopes for one event, without tombstones. */
function draftsOf({ event, row, table }: Input, description: TableDescription | undefined): Draft[] {
  const { operation } = event;
  if (operation === "truncate") return [{ op: "t" }];
  const [sourceKey, previousKey, oldRow] = [event.key, event.previousKey, event.oldRow].map((json) =>
    json === undefined ? undefined : objectOf(json),
  );
  const columns = keyColumnsOf(sourceKey, row, description);
  // The payload has passed through the route's transforms, and the metadata has not.
  const key = pick(columns, row, sourceKey);
  if (operation === "insert") return [{ op: event.position === undefined ? "r" : "c", key, after: row }];
  if (operation === "delete") return [{ op: "d", key, before: row }];
  if (!key) return [{ op: "u", before: oldRow ?? previousKey ?? sourceKey, after: row }];
  if (!previousKey) return [{ op: "u", key, before: oldRow, after: row }];
  if (!oldRow && !jsonEquals(key, sourceKey ?? key))
    throw rejected(
      `an update of ${table} changes a key that the route rewrites`,
      "set split_key_change or old_values on the source",
    );
  const oldKey = pick(columns, oldRow ?? previousKey, previousKey)!;
  return [
    { op: "d", key: oldKey, before: oldRow ?? oldKey, otherKey: ["__debezium.newkey", key] },
    { op: "c", key, after: row, otherKey: ["__debezium.oldkey", oldKey] },
  ];
}

function keyColumnsOf(key: JsonObject | undefined, row: JsonObject, description: TableDescription | undefined) {
  const described = description?.primaryKey;
  if (!key) return described ?? [];
  // With REPLICA IDENTITY FULL, the whole row identifies a row of a table without a key.
  if (described?.length === 0 && key.size >= row.size) return [];
  return described?.length === key.size && described.every((name) => key.has(name)) ? described : [...key.keys()];
}

function pick(columns: readonly string[], row: JsonObject, fallback: JsonObject | undefined): JsonObject | undefined {
  if (columns.length === 0) return undefined;
  return new Map(columns.map((name) => [name, row.get(name) ?? fallback?.get(name) ?? null]));
}

function envelopeSchema(prefix: string, columns: readonly Field[]): Schema {
  const row = { type: "struct", fields: columns, optional: true, name: `${prefix}.Value` };
  const fields: Field[] = [
    { ...row, field: "before" },
    { ...row, field: "after" },
    SOURCE_FIELD,
    { type: "string", optional: false, field: "op" },
    { type: "int64", optional: true, field: "ts_ms" },
  ];
  return { type: "struct", fields, optional: false, name: `${prefix}.Envelope`, version: 1 };
}

/** The envelope replaces the change metadata, except for the table, which topic templates use. */
function isKept(name: string): boolean {
  return name === CHANGE_METADATA.table || !(name.startsWith(CHANGE_PREFIX) || REPLACED.has(name));
}

function objectOf(json: Uint8Array | string): JsonObject {
  const value = parseJson(typeof json === "string" ? Buffer.from(json) : json);
  if (isJsonObject(value)) return value;
  throw rejected("the row is not a JSON object", "convert it with a transform before this step");
}

function attempt<T>(work: () => T): T | Error {
  try {
    return work();
  } catch (error) {
    return asRejection(error);
  }
}
