/** Derives the id of a document from the key of its source row, and checks a configured id against that key. */
import { createHash } from "node:crypto";
import {
  batchOf,
  type Message,
  type MessageBatch,
  type MessagePart,
  type OpenContext,
  type TableDescription,
} from "@mqb/core/plugin";
import { isJsonObject, jsonEquals, JsonNumber, type JsonObject, type JsonValue, tryParse, writeJson } from "@mqb/json";
import { CHANGE_METADATA, type ChangeEvent } from "./change-event.ts";
import { errors } from "../../errors.ts";
import { templateParts } from "../../template/parts.ts";
import { checkUniqueId } from "./unique-id.ts";

const HASHED = /^mqb-[\da-f]{64}$/;
const PLAIN_PART = /^[A-Za-z\d-]+$/;
const PAYLOAD = "payload:";
const TABLE = `metadata:${CHANGE_METADATA.table}`;
/** The parts of a message that differ between the changes of one row. */
const PER_CHANGE: readonly MessagePart[] = [
  "id",
  "generated",
  "payload",
  `metadata:${CHANGE_METADATA.operation}`,
  `metadata:${CHANGE_METADATA.position}`,
];

/**
 * Parses a payload, a key or an old row. Returns `undefined` if it is absent or not a JSON object.
 * @throws A `permanent` error if the JSON exceeds a limit of `parseJson`.
 */
export function parseRowObject(json: Uint8Array | string | undefined): JsonObject | undefined {
  if (json === undefined) return undefined;
  const value = tryParse(typeof json === "string" ? Buffer.from(json) : json);
  return isJsonObject(value) ? value : undefined;
}

/**
 * Returns the key of a message's row: that of its change event, or else the described primary key. Its fields are sorted by
 * name, so that a scan and a change stream agree.
 * @returns `undefined` if the source has no key, or if the row lacks one of its columns.
 */
export function sourceKey(
  event: ChangeEvent | undefined,
  table: TableDescription | undefined,
  row: JsonObject | undefined,
): JsonObject | undefined {
  const fields = parseRowObject(event?.key) ?? row;
  const names = event?.key === undefined ? table?.primaryKey : [...(fields?.keys() ?? [])];
  if (!fields || !names?.length || !names.every((name) => fields.has(name))) return undefined;
  return new Map(names.toSorted().map((name) => [name, fields.get(name)!]));
}

/**
 * The events of a table without a primary key may have the whole row as their key. Rows can be equal, so that is no id, but it
 * is the old row. An insert gets one too, which shows that the table can also be updated.
 */
export function withoutRowKey(event: ChangeEvent, table: TableDescription | undefined, row: JsonObject): ChangeEvent {
  const key = table?.primaryKey.length === 0 ? parseRowObject(event.key) : undefined;
  const coversRow = key !== undefined && row.size > 0 && [...row.keys()].every((name) => key.has(name));
  // Behind a broker the table has no description, so only the event shows that it has no primary key.
  if (!coversRow && !event.isRowKey) return event;
  return { ...event, key: undefined, previousKey: undefined, oldRow: event.oldRow ?? event.previousKey ?? event.key };
}

/**
 * Encodes the values of a key as a string that no other key of the same table has. A single value is unchanged, and several
 * values of letters, digits and `-` are joined with `_`. Any other key becomes `mqb-` and 64 hex digits of its SHA-256.
 * A number and the string of its digits are the same value, because readers differ in which of them they deliver.
 *
 * @param isValid Whether the target system accepts an id.
 * @example keyId([JsonNumber.of(7), "eu"], () => true) // "7_eu"
 */
export function keyId(values: readonly JsonValue[], isValid: (id: string) => boolean): string {
  const parts = values.map((value) => (value instanceof JsonNumber || typeof value === "boolean" ? `${value}` : value));
  const isPlain = (part: JsonValue) => typeof part === "string" && (parts.length === 1 || PLAIN_PART.test(part));
  const id = parts.every(isPlain) ? parts.join("_") : undefined;
  if (id !== undefined && !HASHED.test(id) && !/\p{Surrogate}/u.test(id) && isValid(id)) return id;
  return `mqb-${createHash("sha256").update(writeJson(parts)).digest("hex")}`;
}

type PlacementContext = Pick<OpenContext, "routeInput" | "tables" | "log"> & { readonly target: string };

export interface PlacementOptions {
  /** The name of the option, for errors. */
  readonly option: string;
  /** The option's value as a template. For a field name, pass `${payload:name}`. */
  readonly template: string;
  /** The value must be unique per row, as an id must and an index name need not. */
  readonly unique: boolean;
  /** The template of the index or collection. An id need not repeat the key columns that it reads. */
  readonly within?: string | undefined;
  /** How to use the source's key instead, if removing the option does not do that. */
  readonly remedy?: string | undefined;
}

/**
 * A configured template that decides where a row is stored: an id, an index or a collection. If it reads a column, an
 * update can move the document, and a delete must know the column's last value.
 */
export class Placement {
  private readonly options: PlacementOptions;
  private readonly context: PlacementContext;
  private readonly parts: readonly MessagePart[];
  /** The top-level payload fields that the template reads. */
  readonly fields: readonly string[];
  private readonly scope: readonly string[];
  /** The descriptions for which the id was checked. */
  private readonly checked = new WeakSet<TableDescription>();
  private hasWarned = false;

  constructor(options: PlacementOptions, context: PlacementContext) {
    this.options = options;
    this.context = context;
    this.parts = templateParts(options.template);
    this.scope = templateParts(options.within);
    this.fields = this.parts.flatMap((part) => (part.startsWith(PAYLOAD) ? part.slice(PAYLOAD.length) : []));
  }

  /**
   * Checks the template against the key of a row. Call it for every row before writing.
   * @param event The change event, if the sink applies it.
   * @param table The description of the row's table, whose unique keys may also serve as an id.
   * @throws `MQB_INVALID_CONFIG` if different rows would share an id, or if a changed value could not be detected.
   */
  check(event: ChangeEvent | undefined, key: JsonObject | undefined, row: JsonObject, table?: TableDescription): void {
    if (this.parts.length === 0) return;
    if (key) this.checkKey(event, key, row);
    if (this.options.unique && (key || table)) this.checkUnique(event, key, row, table);
  }

  private get useKey(): string {
    const { option, unique, remedy } = this.options;
    return remedy ?? (unique ? `remove ${option} to derive the id from the key` : `use only key columns in ${option}`);
  }

  private checkUnique(
    event: ChangeEvent | undefined,
    key: JsonObject | undefined,
    row: JsonObject,
    table: TableDescription | undefined,
  ): void {
    if (table ? this.checked.has(table) : this.hasWarned) return;
    // Any other part, such as a header, may be what makes the id unique.
    if (!this.parts.every((part) => part.startsWith(PAYLOAD) || part === TABLE)) return;

    const scope = this.scope.flatMap((part) => (part.startsWith(PAYLOAD) ? part.slice(PAYLOAD.length) : []));
    const fields = [...this.fields.map((field) => (key && keyColumn(field, key, row)) ?? field), ...scope];
    const id = { option: this.options.option, fields, remedy: this.useKey, appliesChanges: event !== undefined };
    const primaryKey = key ? [...key.keys()] : (table?.primaryKey ?? []);
    const warning = checkUniqueId(id, { columns: [], name: event?.table, ...table, primaryKey }, this.context);

    if (table) this.checked.add(table);
    if (warning === undefined || this.hasWarned) return;
    this.hasWarned = true;
    this.context.log.warn(warning);
  }

  private checkKey(event: ChangeEvent | undefined, key: JsonObject, row: JsonObject): void {
    const { option, unique } = this.options;
    const { routeInput, target } = this.context;
    const columns = this.fields.map((field) => keyColumn(field, key, row));
    const others = this.fields.filter((_, i) => columns[i] === undefined);
    const missing = [...key.keys()].filter((name) => !columns.includes(name) && !this.scope.includes(PAYLOAD + name));
    const keyText = `the source's key (${[...key.keys()].join(", ")})`;
    const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target, reason }, { hint });
    const { useKey } = this;
    // Any other part, such as a header, may be what makes the id unique.
    const readsOnlyKey = others.length === 0 && this.parts.every((part) => part.startsWith(PAYLOAD) || part === TABLE);
    if (unique && readsOnlyKey && missing.length > 0)
      throw invalid(`${option} omits ${missing.join(", ")} of ${keyText}, so rows would overwrite each other`, useKey);
    if (!event) return;
    if (this.parts.some((part) => PER_CHANGE.includes(part)))
      throw invalid(`${option} differs between the changes of one row`, useKey);
    // The first row of a snapshot already shows that later updates cannot be applied.
    const lacksOldRow =
      event.operation === "insert"
        ? routeInput?.changes && !routeInput.insertsOnly && !routeInput.oldRows
        : event.oldRow === undefined;
    if (others.length > 0 && lacksOldRow)
      throw invalid(
        `${option} reads ${others.join(", ")}, which is not in ${keyText}, so an update or delete cannot find the old document`,
        `set old_values: true on the source, or ${useKey}`,
      );
  }

  /**
   * Returns the message as it was before an update or delete, as a batch of one. Render the template with it to get the old
   * location. Returns `undefined` if the location cannot have changed. Call `check` first.
   * @throws `MQB_INVALID_CONFIG` if the old row lacks a field of the template.
   */
  before(event: ChangeEvent, message: Message, row: JsonObject): MessageBatch | undefined {
    const { operation, previousKey, oldRow } = event;
    if (operation !== "delete" && previousKey === undefined && oldRow === undefined) return undefined;
    const key = parseRowObject(event.key);
    const [oldKey, old] = [parseRowObject(previousKey) ?? key, parseRowObject(oldRow)];
    const fields = new Map<string, JsonValue>();
    for (const field of this.fields) {
      const column = key && keyColumn(field, key, row);
      const value = column === undefined ? (old ?? row).get(field) : oldKey?.get(column);
      if (value !== undefined) fields.set(field, value);
      else if (old && row.has(field) && operation !== "delete") {
        const reason = `${this.options.option} reads ${field}, which the old row does not have`;
        throw errors.INVALID_CONFIG(
          { target: this.context.target, reason },
          { hint: "use columns of the source table" },
        );
      }
    }
    const metadata = previousKey === undefined ? {} : { [CHANGE_METADATA.key]: previousKey };
    return batchOf([message.with({ payload: writeJson(fields), metadata })]);
  }
}

/** Returns the key column that a field holds. A handler may have renamed it without changing the event's key. */
function keyColumn(field: string, key: JsonObject, row: JsonObject): string | undefined {
  if (key.has(field)) return field;
  const value = row.get(field);
  if (value === undefined) return undefined;
  return [...key].find(([name, part]) => !row.has(name) && jsonEquals(part, value))?.[0];
}
