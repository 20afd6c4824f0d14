import { isJsonObject, type JsonObject, type JsonValue, parseJson, writeJson } from "@mqb/json";
import { batchOf, type ChangeEvent, type Clock, hasTokens, type Message, type MessageBatch, Template } from "@mqb/sdk";
import { BSON } from "mongodb";
import { type Config, type Format, formatOf } from "./config.ts";
import { parsePayload, wrap } from "./convert.ts";
import { ConversionError, type Fields, toBson, toFields } from "./to-bson.ts";

export interface Upsert {
  readonly type: "upsert";
  readonly document: Fields;
  /** The `_id` before an update that changed it. */
  readonly previousId: unknown;
  /** The stored fields that the document omits and that must be kept. */
  readonly unchanged: readonly string[];
}

/** What a message does to its collection. */
export type Write =
  | { readonly type: "insert"; readonly document: Fields }
  | Upsert
  | { readonly type: "delete"; readonly id: unknown }
  | { readonly type: "truncate" };

/** Converts messages to writes. Its methods throw a `ConversionError` for an invalid message. */
export class WriteBuilder {
  private readonly format: Format;
  private readonly idField: string | undefined;
  private readonly idTemplate: Template | undefined;
  private readonly isRequest: boolean;
  private readonly clock: Clock;

  constructor(config: Config, clock: Clock) {
    this.format = formatOf(config);
    this.idField = config.id_field ?? undefined;
    if (this.idField !== undefined && hasTokens(this.idField))
      this.idTemplate = new Template(this.idField, { clock, env: process.env, counter: { next: 0 } });
    this.isRequest = config.request_reply;
    this.clock = clock;
  }

  build(batch: MessageBatch, index: number, event: ChangeEvent | undefined): Write {
    const message = batch.at(index);
    const json = event || this.format === "raw" || this.idField ? parsePayload(message.payload) : undefined;
    const row = isJsonObject(json) ? json : undefined;
    // The rows of a table without a key can only be appended.
    if (event && (event.operation !== "insert" || event.key || this.idField)) return this.change(message, row, event);
    // A request keeps its envelope, because the metadata holds the reply address.
    const raw = this.format === "raw" && !this.isRequest ? row : undefined;
    let id: unknown;
    if (this.idField) id = this.configuredId(batch, index, row);
    else id = raw?.has("_id") ? this.toId(raw.get("_id")!, "_id") : new BSON.UUID(message.id);
    return { type: "insert", document: this.document(message, id, raw) };
  }

  private change(message: Message, row: JsonObject | undefined, event: ChangeEvent): Write {
    if (event.operation === "truncate") return { type: "truncate" };
    const key = parseKey(event.key);
    if (event.operation === "delete")
      return { type: "delete", id: this.rowId(message, new Map([...key, ...(row ?? [])]), key) };
    if (!row) throw new ConversionError("the payload of a change event must be a JSON object");
    if (this.format === "raw" && !this.idField && row.has("_id") && !key.has("_id"))
      throw new ConversionError("the row has a field _id that is not its key; rename the field, or set id_field");
    // A transform may have turned an omitted field into null.
    const unchanged = event.unchanged?.filter((name) => (row.get(name) ?? null) === null) ?? [];
    if (unchanged.length > 0 && this.format !== "raw")
      throw new ConversionError("the update omits unchanged fields; use format: raw, or REPLICA IDENTITY FULL");
    const id = this.rowId(message, row, key);
    const document = this.document(message, id, this.format === "raw" ? row : undefined);
    for (const name of unchanged) document.delete(name);
    const previous = parseKey(event.previousKey);
    if (this.idField && previous.size > 0 && [...key.keys()].some((name) => !row.has(name)))
      throw new ConversionError("the update changes a key that the route renames; set split_key_change on the input");
    const previousId = previous.size > 0 ? this.rowId(message, new Map([...row, ...previous]), previous) : id;
    const moves = previousId !== id && Buffer.compare(BSON.serialize({ id }), BSON.serialize({ id: previousId })) !== 0;
    return { type: "upsert", document, previousId: moves ? previousId : undefined, unchanged };
  }

  /** Without `id_field`, `_id` is the value of the source's key, or a document if the key has several fields. */
  private rowId(message: Message, row: JsonObject, key: JsonObject): unknown {
    if (this.idTemplate) return this.configuredId(batchOf([message.with({ payload: writeJson(row) })]), 0, row);
    if (this.idField) return this.fieldId(row);
    if (key.size === 0) throw new ConversionError("the change event has no key; set id_field");
    if (key.size > 1) return toFields(key);
    const [name, value] = [...key][0]!;
    return this.toId(name === "_id" ? (row.get(name) ?? value) : value, name);
  }

  private configuredId(batch: MessageBatch, index: number, row: JsonObject | undefined): unknown {
    if (!this.idTemplate) return this.fieldId(row);
    const id = this.idTemplate.resolve(batch, index);
    if (!id) throw new ConversionError(`id_field "${this.idField}" is empty, or one of its values is missing or null`);
    return id;
  }

  private fieldId(row: JsonObject | undefined): unknown {
    const name = this.idField!;
    if (!row) throw new ConversionError(`id_field "${name}" needs a payload that is a JSON object`);
    const value = row.get(name) ?? null;
    if (value === null) throw new ConversionError(`id_field "${name}" is missing or null`);
    return this.toId(value, name);
  }

  private toId(value: JsonValue, name: string): unknown {
    const id = toBson(value, this.format === "raw" ? "document" : "envelope");
    if (Array.isArray(id) || id instanceof BSON.BSONRegExp)
      throw new ConversionError(`"${name}" is an array or a regular expression, which cannot be an _id`);
    return id;
  }

  private document(message: Message, id: unknown, raw: JsonObject | undefined): Fields {
    if (!raw) return wrap(message, id, this.format, this.clock.now());
    return new Map([["_id", id], ...toFields(raw)]).set("_id", id);
  }
}

function parseKey(json: string | undefined): JsonObject {
  return json === undefined ? new Map() : (parseJson(Buffer.from(json)) as JsonObject);
}
