import { isJsonObject, JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import {
  batchOf,
  type ConnectorContext,
  Destination,
  hasTokens,
  type Message,
  type MessageBatch,
  Template,
} from "@mqb/sdk";
import {
  type CellTarget,
  type CellTypes,
  CHANGE_METADATA,
  type ChangeEvent,
  Placement,
  parseRowObject,
  sourceKey,
  type TableDescription,
  TOMBSTONE_REMEDY,
  withoutRowKey,
} from "@mqb/sdk/tables";
import { cellTypesOf, declareTypedCells, storedKindOf, warnOfMisfit } from "@mqb/sdk/unstable";
import { BSON, type Db, type MongoClient } from "mongodb";
import { ColumnConverter } from "./columns.ts";
import { type Config, collectionOf, type Format, formatOf, prefersRowKey, upsertsRows } from "./config.ts";
import { checkDepth, parsePayload, uuidOf, wrap } from "./convert.ts";
import { nest } from "./nest.ts";
import { readStoredTypes } from "./stored-types.ts";
import { ConversionError, type Fields, toBson } from "./to-bson.ts";
import { collectionProblem, destinationProblem } from "./url.ts";

type Context = ConnectorContext<Config, MongoClient>;

const NOT_AN_OBJECT =
  "the payload is not a JSON object with distinct field names; set format=text to store each payload as a string";

export interface Location {
  readonly collection: string;
  readonly id: unknown;
}

/** An insert or update of a change stream. */
export interface Upsert {
  readonly type: "upsert";
  readonly collection: string;
  readonly document: Fields;
  /** Where the document was before an update that moved it. */
  readonly previous: Location | undefined;
  /** The stored fields that the document omits and that must be kept. */
  readonly unchanged: readonly string[];
}

/** An ordinary message that updates the document with its `_id`, if there is one. */
export interface Replace {
  readonly type: "replace";
  readonly collection: string;
  readonly document: Fields;
  readonly isEnvelope: boolean;
  /** The stored fields that the document omits are kept. */
  readonly merges: boolean;
  /** The fields of the source's key, if `_id` does not imply them. A document with other values belongs to another row. */
  readonly owner: readonly string[];
}

interface Insert {
  readonly type: "insert";
  readonly collection: string;
  readonly document: Fields;
  /** A stored document with this `_id` and other contents makes the message invalid, instead of a duplicate. */
  readonly rejectsConflict?: boolean;
}

/** What a message does to its collection. */
export type Write =
  | Insert
  | Replace
  | Upsert
  | ({ readonly type: "delete" } & Location)
  | { readonly type: "truncate"; readonly collection: string };

/** Converts messages to writes. Its methods throw a `ConversionError` for an invalid message. */
export class WriteBuilder {
  readonly destination: Destination;
  /** Set if the collection depends on the payload, so that an update can move a document to another one. */
  readonly collectionPlacement: Placement | undefined;
  /** Set with `infer_types`. */
  private readonly cells: CellTypes | undefined;
  /** For each CSV row of a batch, the types of its collection. */
  private readonly rowTypes = new WeakMap<MessageBatch, readonly CellTypes[]>();
  private readonly context: Context;
  private readonly format: Format;
  private readonly idField: string | undefined;
  private readonly idTemplate: Template | undefined;
  private readonly idPlacement: Placement | undefined;
  private readonly undescribed: ColumnConverter;
  private readonly converters = new WeakMap<
    TableDescription,
    { converter: ColumnConverter; cells: CellTypes | undefined }
  >();

  constructor(context: Context) {
    const { config, clock } = context;
    this.context = context;
    this.format = formatOf(config, context);
    this.cells = config.infer_types ? cellTypesOf(context) : undefined;
    this.undescribed = new ColumnConverter(undefined, config);
    const name = collectionOf(config, context);
    this.destination = new Destination(name, context, hasTokens(name) ? destinationProblem : collectionProblem);
    const placement = new Placement({ option: "collection", template: name, unique: false }, context);
    this.collectionPlacement = placement.fields.length > 0 ? placement : undefined;
    const field = (this.idField = config.id_field ?? undefined);
    if (field === undefined) return;
    if (hasTokens(field)) this.idTemplate = new Template(field, { clock, env: process.env, counter: { next: 0 } });
    const template = this.idTemplate ? field : `\${payload:${field}}`;
    this.idPlacement = new Placement({ option: "id_field", template, unique: true, within: name }, context);
  }

  /** Call it when the sink opens, so that a CSV source converts local numbers and dates. */
  declareCells(db: Db): void {
    if (!this.cells || this.format !== "raw") return;

    const { constant } = this.destination;
    declareTypedCells(this.context, async () => {
      const target = constant === undefined ? undefined : await this.inspect(db, constant);
      return (field) =>
        storedKindOf(target?.storedType(field)) ?? (target?.keys.includes(field) ? "new key" : undefined);
    });
  }

  /** Call it for a batch of CSV rows before `build`. */
  async prepareCells(batch: MessageBatch, db: Db): Promise<void> {
    const { cells } = this;
    if (!cells) return;
    await cells.prepare(this.context, batch);

    const types: CellTypes[] = [];
    for (let index = 0; index < batch.length; index++) {
      const name = this.tryResolve(batch, index);
      types.push(name === undefined ? cells : await cells.forTarget(name, () => this.inspect(db, name)));
    }
    this.rowTypes.set(batch, types);
  }

  build(batch: MessageBatch, index: number, change: ChangeEvent | undefined, table?: TableDescription): Write {
    const message = batch.at(index);
    const cells = this.rowTypes.get(batch)?.[index];
    const row = change || this.format === "raw" || this.idField ? this.rowOf(batch, index, table, cells) : undefined;
    const event = change && row ? withoutRowKey(change, table, row) : change;
    const columns = this.converterOf(table, cells);
    // The rows of a table without a key can only be appended.
    if (event && (event.operation !== "insert" || event.key || this.idField))
      return this.change(message, row, event, table, columns);
    const { config } = this.context;
    const collection = this.destination.resolve(batch, index);
    const key = event || this.identifiesRows(message) ? sourceKey(undefined, table, row) : undefined;
    // A request keeps its envelope, because the metadata holds the reply address.
    const raw = this.format === "raw" && !config.request_reply ? row : undefined;
    const isDerived = !this.idField && raw !== undefined && key !== undefined && !raw.has("_id");
    let id: unknown;
    if (this.idField) {
      if (config.upsert == null && !config.report_outcome)
        this.idPlacement!.check(undefined, key, row ?? new Map(), table);
      id = this.configuredId(batch, index, row, columns);
    } else if (raw && key) id = this.keyId(key, raw, columns);
    else id = raw?.has("_id") ? this.toId(raw.get("_id")!, "_id", columns) : this.defaultId(message, raw);
    const document = this.nested(this.document(message, id, raw, columns), table);
    if (!upsertsRows(config, this.context, isDerived))
      return { type: "insert", collection, document, rejectsConflict: this.rejectsConflict(message, raw) };
    const owner = raw && key && config.upsert == null ? this.uncovered(key) : [];
    return { type: "replace", collection, document, isEnvelope: !raw, merges: config.merge, owner };
  }

  /** `id_field` and a message id name the duplicates to skip. An `_id` in the payload says nothing of the kind. */
  private rejectsConflict({ metadata }: Message, raw: JsonObject | undefined): boolean {
    const { config } = this.context;
    if (config.on_conflict != null) return config.on_conflict === "fail";
    // A load already rejects every repeated `_id`.
    if (config.load_mode) return false;

    const keepsFirst = config.upsert === false || config.report_outcome || metadata.has(CHANGE_METADATA.operation);
    return !keepsFirst && !this.idField && raw?.has("_id") === true;
  }

  private tryResolve(batch: MessageBatch, index: number): string | undefined {
    try {
      return this.destination.resolve(batch, index);
    } catch {
      // `build` rejects this message.
      return undefined;
    }
  }

  private async inspect(db: Db, collection: string): Promise<CellTarget> {
    const hasDates = this.format === "raw" && this.context.config.typed_values;
    const storedType = await readStoredTypes(db.collection(collection), hasDates);
    // A template reads the cells as they are written.
    if (this.idTemplate) return { keys: [], storedType };

    const key = this.idField ?? "_id";
    return { keys: [key], storedType: (field) => (field === key && storedType("_id")) || storedType(field) };
  }

  private rowOf(
    batch: MessageBatch,
    index: number,
    table: TableDescription | undefined,
    cells: CellTypes | undefined,
  ): JsonObject | undefined {
    const json = parsePayload(batch.payload(index));
    if (!isJsonObject(json)) return undefined;
    if (!table?.untyped || !cells) return json;

    return cells.convert(json, table.columns, (field, type, cell) =>
      warnOfMisfit(this.context, { batch, index, field, type, cell }),
    );
  }

  private nested(document: Fields, table: TableDescription | undefined): Fields {
    return table?.untyped && this.cells ? nest(document) : document;
  }

  private defaultId(message: Message, raw: JsonObject | undefined): unknown {
    const { config, routeInput } = this.context;
    const isNew = raw && config.default_id === "object_id" && !routeInput?.stableIds;
    return isNew ? new BSON.ObjectId() : uuidOf(message.id);
  }

  /** A log of changes has several messages per key, and so can a queue, whose keys may be used again. */
  private identifiesRows(message: Message): boolean {
    const { config, routeInput, storesDeadLetters } = this.context;
    if (!this.idField && !prefersRowKey(config)) return false;
    if (storesDeadLetters || message.metadata.has(CHANGE_METADATA.operation)) return false;
    return routeInput?.rereadsRows === true || !routeInput?.advances;
  }

  /** The key columns that `id_field` does not read, and that a query can name. */
  private uncovered(key: JsonObject): string[] {
    const fields = this.idPlacement?.fields;
    return [...key.keys()].filter((name) => fields && !fields.includes(name) && !/^\$|\.|^_id$/.test(name));
  }

  private change(
    message: Message,
    payload: JsonObject | undefined,
    event: ChangeEvent,
    table: TableDescription | undefined,
    columns: ColumnConverter,
  ): Write {
    if (this.context.config.merge)
      throw new ConversionError("a change event cannot be merged; remove merge, or set apply_changes: false");
    if (event.operation === "truncate")
      return { type: "truncate", collection: this.destination.resolve(batchOf([message]), 0) };
    const key = sourceKey(event, undefined, undefined);
    const row = event.operation === "delete" ? new Map([...(key ?? []), ...(payload ?? [])]) : payload;
    if (!row) throw new ConversionError("the payload of a change event must be a JSON object");
    this.idPlacement?.check(event, key, row, table);
    this.collectionPlacement?.check(event, key, row);
    const current = batchOf([row === payload ? message : message.with({ payload: writeJson(row) })]);
    const oldName = this.collectionPlacement?.before(event, message, row);
    const oldId = this.formerId(message, row, event, columns);
    const idRow = key && this.context.routeInput?.forwardsChanges ? withKeyTypes(row, key) : row;
    const currentId = () =>
      this.idField ? this.configuredId(current, 0, idRow, columns) : this.keyId(key, idRow, columns);
    if (event.operation === "delete")
      return { type: "delete", collection: this.destination.resolve(oldName ?? current, 0), id: oldId ?? currentId() };
    // A transform may have turned an omitted field into null.
    const unchanged = event.unchanged?.filter((name) => (row.get(name) ?? null) === null) ?? [];
    if (unchanged.length > 0 && this.format !== "raw")
      throw new ConversionError("the update omits unchanged fields; use format: raw, or REPLICA IDENTITY FULL");
    const [collection, id] = [this.destination.resolve(current, 0), currentId()];
    const document = this.document(message, id, this.format === "raw" ? row : undefined, columns);
    for (const name of unchanged) document.delete(name);
    const previous = { collection: oldName ? this.destination.resolve(oldName, 0) : collection, id: oldId ?? id };
    const moves = previous.collection !== collection || !isSameId(id, previous.id);
    return { type: "upsert", collection, document, previous: moves ? previous : undefined, unchanged };
  }

  /** Returns the `_id` before an update or delete, or `undefined` if it is the current one. */
  private formerId(message: Message, row: JsonObject, event: ChangeEvent, columns: ColumnConverter): unknown {
    if (this.idPlacement) {
      const before = this.idPlacement.before(event, message, row);
      return before && this.configuredId(before, 0, parseRowObject(before.payload(0)), columns);
    }
    if (event.previousKey === undefined) return undefined;
    const key = sourceKey({ ...event, key: event.previousKey }, undefined, undefined)!;
    return this.keyId(key, key, columns);
  }

  /** The value of the source's key, or a document of its columns if it has several or is an array. */
  private keyId(key: JsonObject | undefined, row: JsonObject, columns: ColumnConverter): unknown {
    if (!key) throw new ConversionError("the change event has no key; give its table a primary key, or set id_field");
    if (this.format === "raw" && row.has("_id") && !key.has("_id"))
      throw new ConversionError("the row has a field _id that is not its key; rename the field, or set id_field");
    const [name, value] = [...key][0]!;
    if (key.size > 1 || Array.isArray(value)) return this.compoundId(key, columns);
    return this.toId(name === "_id" ? (row.get(name) ?? value) : value, name, columns);
  }

  private compoundId(key: JsonObject, columns: ColumnConverter): Fields {
    // The server rejects a field of `_id` that starts with $.
    return new Map(Array.from(key, ([name, value]) => [name.replace(/^_*\$/, "_$&"), columns.toKey(name, value)]));
  }

  private configuredId(batch: MessageBatch, index: number, row: JsonObject | undefined, columns: ColumnConverter) {
    const name = this.idField!;
    if (this.idTemplate) {
      const id = this.idTemplate.resolve(batch, index);
      if (!id) throw new ConversionError(`id_field "${name}" is empty, or one of its values is missing or null`);
      return id;
    }
    if (!row) throw new ConversionError(`id_field "${name}" needs a payload that is a JSON object`);
    const value = row.get(name) ?? null;
    if (value === null) throw new ConversionError(`id_field "${name}" is missing or null`);
    return this.toId(value, name, columns);
  }

  private toId(value: JsonValue, name: string, columns: ColumnConverter): unknown {
    const id = this.format === "raw" ? columns.toKey(name, value) : toBson(value, "envelope");
    if (Array.isArray(id) || id instanceof BSON.BSONRegExp)
      throw new ConversionError(`"${name}" is an array or a regular expression, which cannot be an _id`);
    return id;
  }

  private document(message: Message, id: unknown, raw: JsonObject | undefined, columns: ColumnConverter): Fields {
    if (!raw && this.context.config.on_non_object === "fail") {
      checkDepth(message.payload);
      throw new ConversionError(
        message.payload.length > 0 ? NOT_AN_OBJECT : `the payload is empty; ${TOMBSTONE_REMEDY}`,
      );
    }
    if (!raw) return wrap(message, id, this.format, this.context.clock.now());
    return new Map([["_id", id], ...columns.toDocument(raw)]).set("_id", id);
  }

  /** An envelope is read back as the same JSON, so its values keep their form. */
  private converterOf(table: TableDescription | undefined, cells: CellTypes | undefined): ColumnConverter {
    if (!table || this.format !== "raw") return this.undescribed;
    const cached = this.converters.get(table);
    if (cached && cached.cells === cells) return cached.converter;

    const converter = new ColumnConverter(table, this.context.config, cells);
    this.converters.set(table, { converter, cells });
    return converter;
  }
}

/** A sender may write `7` in the key and `"7"` in the row. A delete has only the key, so its type decides the `_id`. */
function withKeyTypes(row: JsonObject, key: JsonObject): JsonObject {
  const textOf = (value: JsonValue | undefined) => (value instanceof JsonNumber ? `${value}` : value);
  const retyped = [...key].filter(
    ([name, part]) => typeof part !== typeof row.get(name) && textOf(part) === textOf(row.get(name)),
  );
  return retyped.length === 0 ? row : new Map([...row, ...retyped]);
}

function isSameId(a: unknown, b: unknown): boolean {
  return a === b || Buffer.compare(BSON.serialize({ id: a }), BSON.serialize({ id: b })) === 0;
}
