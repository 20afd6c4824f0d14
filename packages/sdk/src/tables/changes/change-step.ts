/**
 * Keeps a change event consistent with its payload when a step reshapes rows. Besides the payload, an event has values of its row
 * in its key, its previous key, its old row, and the key headers of its source and of Kafka. This module is the one place that
 * knows them all.
 * @module
 */

import {
  type Message,
  type Metadata,
  type MiddlewareContext,
  type MqbError,
  NO_METADATA,
  type OpenContext,
  RECEIVED_PREFIX,
} from "@mqb/core/plugin";
import {
  isJsonArray,
  isJsonObject,
  jsonEquals,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  tryParse,
  writeJson,
} from "@mqb/json";
import { createHash } from "node:crypto";
import { CHANGE_METADATA, formatChangeKey } from "./change-event.ts";
import { errors } from "../../errors.ts";
import { routeKey } from "../../state/route-key.ts";
import { parseRowObject } from "./document-key.ts";

/** What a step does to the rows of a table. */
export interface RowStep {
  /** The name of the middleware, for errors. */
  readonly name: string;
  /** Whether losing this key column is an error even if the route's output does not apply changes. */
  requiresKey(column: string): boolean;
  /** Returns a column of the key that the step masks, removes or overwrites, if there is one. */
  lostColumn(columns: readonly string[]): string | undefined;
  /**
   * Returns a key as the step's results have it. It is called only if no column is lost.
   * @returns `undefined` if this key is lost after all.
   */
  mapKey(key: JsonObject, event: Message): JsonObject | undefined;
  /** Applies the step to the payload of `row`. Returns `undefined` if that fails. */
  mapRow(row: Message): Uint8Array | undefined;
}

/** The only field of a key that is replaced with its digest. */
const OPAQUE_KEY = "_mqb_key";
const INTEGER = /^(?:0|-?[1-9]\d*)$/;
const KEYS = [CHANGE_METADATA.key, CHANGE_METADATA.previousKey];
const EVENT_KEYS = [CHANGE_METADATA.operation, CHANGE_METADATA.key, CHANGE_METADATA.oldRow];
const HIDDEN_KEYS = routeKey("@mqb/sdk hidden keys", () => ({ exist: false }));

/** A metadata entry in which a connector repeats a key. */
interface KeyCopy {
  readonly of: string;
  /** Returns the entry for another key. Without it, the entry is removed. */
  readonly format?: (key: JsonObject) => string;
}

const asArray = (key: JsonObject): string => writeJson([...key.values()]).toString();

const KEY_COPIES: ReadonlyMap<string, KeyCopy> = new Map([
  ["postgres.key", { of: CHANGE_METADATA.key, format: asArray }],
  ["postgres.old_key", { of: CHANGE_METADATA.previousKey, format: asArray }],
  ["mysql.key", { of: CHANGE_METADATA.key, format: asArray }],
  ["mysql.old_key", { of: CHANGE_METADATA.previousKey, format: asArray }],
  ["mongodb.document_id", { of: CHANGE_METADATA.key, format: (key) => `str:${scalarsOf(key).join("_")}` }],
  // Without a record key, a Kafka output uses the key of the event.
  ["mqb.kafka.key", { of: CHANGE_METADATA.key }],
  ["mqb.kafka.key_base64", { of: CHANGE_METADATA.key }],
  ["__debezium.oldkey", { of: CHANGE_METADATA.key }],
  ["__debezium.newkey", { of: CHANGE_METADATA.key }],
]);

/** Applies a {@link RowStep} to the metadata of change events. */
export class ChangeStep {
  private readonly step: RowStep;
  private readonly context: OpenContext;
  /** The sink below the step, or else the route's output, applies change events. */
  readonly isApplied: boolean;

  constructor(step: RowStep, context: MiddlewareContext<unknown>) {
    this.step = step;
    this.context = context;
    this.isApplied = Object(context.below).appliesChanges ?? context.routeOutput?.appliesChanges === true;
  }

  /** Whether a message has metadata for {@link follow}. */
  static isEvent(metadata: Metadata): boolean {
    return metadata !== NO_METADATA && EVENT_KEYS.some((name) => metadata.has(name));
  }

  /**
   * Whether a step of the route has hashed or dropped a primary key so far. The source must then not store a key as the progress
   * of its snapshot, because a copy keeps its position in the target.
   */
  static hidesKeys(context: Pick<OpenContext, "local" | "route">): boolean {
    return HIDDEN_KEYS.of(context).exist;
  }

  /** Returns an update with the values that it omits as unchanged, as far as its old row has them. */
  static complete(event: Message): Message {
    const omitted = event.metadata.get(CHANGE_METADATA.unchanged);
    const oldRow = omitted === undefined ? undefined : parseRowObject(event.metadata.get(CHANGE_METADATA.oldRow));
    const row = oldRow && parseRowObject(event.payload);
    const names = row && parseMetadata(omitted);
    if (!row || !names || !isJsonArray(names)) return event;

    const completed = new Map(row);
    const missing = names.filter((name) => {
      const value = typeof name === "string" ? (row.get(name) ?? oldRow.get(name) ?? null) : null;
      if (value !== null) completed.set(name as string, value);
      return value === null;
    });
    const unchanged = missing.length === 0 ? undefined : writeJson(missing).toString();
    return event.with({ payload: writeJson(completed), metadata: { [CHANGE_METADATA.unchanged]: unchanged } });
  }

  /**
   * For a step that makes the whole payload unreadable or replaces it. The keys of a table without a primary key are whole
   * rows, so they are replaced too, or removed if `map` returns `undefined`. The connectors' copies of them are removed.
   */
  static mapRowKeys(received: Metadata, map: (key: string) => string | undefined): Metadata {
    if (!received.has(CHANGE_METADATA.isRowKey)) return received;

    const metadata = new Map(received);
    for (const name of KEYS) {
      const key = received.get(name);
      if (key !== undefined) replace(metadata, name, map(key));
    }
    for (const name of KEY_COPIES.keys()) replace(metadata, name, undefined);
    return metadata;
  }

  /**
   * Returns the payload for a delete or truncate that the step could not process. Such an event may lack the columns that
   * the step needs, and dropping it would leave its rows in the target.
   * @param metadata The event's metadata after {@link follow}.
   */
  payloadWithoutRow(metadata: Metadata): string | undefined {
    const operation = metadata.get(CHANGE_METADATA.operation);
    if (operation === "truncate") return "{}";
    const hasKey = operation === "delete" && !metadata.has(CHANGE_METADATA.isRowKey);
    return hasKey ? metadata.get(CHANGE_METADATA.key) : undefined;
  }

  /**
   * Returns the metadata of an event after the step.
   * @throws If the step loses the key, and the route needs it.
   */
  follow(event: Message): Map<string, string> {
    const received = event.metadata;
    const metadata = new Map(received);

    const oldRow = received.get(CHANGE_METADATA.oldRow);
    if (oldRow !== undefined) replace(metadata, CHANGE_METADATA.oldRow, this.mapRow(event, oldRow));

    const changedKeys = new Map<string, JsonObject | undefined>();
    for (const name of KEYS) {
      const key = parseRowObject(received.get(name));
      if (!key) continue;

      const mapped = this.mapKey(event, key);
      if (mapped && jsonEquals(mapped, key)) continue;
      replace(metadata, name, mapped && formatKey(mapped));
      if (!mapped || !hasSameValues(mapped, key)) changedKeys.set(name, mapped);
    }
    if (changedKeys.size > 0 && !received.has(CHANGE_METADATA.isRowKey)) HIDDEN_KEYS.of(this.context).exist = true;

    // An update of a keyless row may have changed only columns that are now hidden.
    if (metadata.get(CHANGE_METADATA.previousKey) === metadata.get(CHANGE_METADATA.key))
      replace(metadata, CHANGE_METADATA.previousKey, undefined);

    for (const [name, copy] of KEY_COPIES) {
      const text = received.get(name);
      if (text === undefined) continue;

      const key = changedKeys.get(copy.of);
      if (changedKeys.has(copy.of)) replace(metadata, name, key && copy.format?.(key));
      else if (text === received.get(copy.of)) replace(metadata, name, metadata.get(copy.of));
      else if (this.revealsValue(text, event, metadata.get(copy.of))) replace(metadata, name, undefined);
    }
    return metadata;
  }

  /** Makes a copy fail before it reads if the step would lose the key of a table. A route fails at the table's first event. */
  checkAtStartup(): void {
    const { context, step } = this;
    if (!context.routeInput?.changes || context.routeInput.insertsOnly) return;
    if (context.fieldChecks?.columns !== "all") return;

    context.fieldChecks.atStart.add(async () => {
      for (const { name, primaryKey } of await context.tables.describeInput()) {
        const column = primaryKey.length > 0 ? step.lostColumn(primaryKey) : undefined;
        if (column !== undefined && this.needsKey(column)) return this.keyLost(column, name);
      }
      return undefined;
    });
  }

  /** Returns the error for a result that needs a value which an update omits. */
  needsOmitted(subject: string): MqbError {
    return this.failure(
      `${subject} needs a value that the update omits as unchanged; set REPLICA IDENTITY FULL on the source table`,
    );
  }

  /** Skipping an event would leave a wrong row, so the route fails, unless any sender could have caused that. */
  failure(reason: string, hint?: string): MqbError {
    const isTrusted = this.isApplied || this.context.routeInput?.changes === true;
    const create = isTrusted ? errors.INVALID_CONFIG : errors.REJECTED;
    return create({ target: this.step.name, reason }, hint === undefined ? {} : { hint });
  }

  private mapRow(event: Message, json: string): string | undefined {
    const row = event.with({ payload: json, metadata: { [CHANGE_METADATA.unchanged]: undefined } });
    const result = this.step.mapRow(row);
    return result && Buffer.from(result).toString();
  }

  private mapKey(event: Message, key: JsonObject): JsonObject | undefined {
    const { metadata } = event;
    if (metadata.has(CHANGE_METADATA.isRowKey)) {
      const row = parseRowObject(this.mapRow(event, writeJson(key).toString()));
      return row?.size ? row : undefined;
    }
    if (key.has(OPAQUE_KEY)) return key;

    const columns = [...key.keys()];
    const lost = this.step.lostColumn(columns);
    const mapped = lost === undefined ? this.step.mapKey(key, event) : undefined;
    if (mapped && !losesSpelling(key, mapped)) return mapped;

    // No change follows the rows of a single pass, so they need no key.
    if (this.context.routeInput?.insertsOnly) return undefined;
    const column = lost ?? columns.join(", ");
    if (this.needsKey(column)) throw this.keyLost(column, metadata.get(CHANGE_METADATA.table));

    // A broker still needs a key to keep the changes of one row in order.
    return new Map([[OPAQUE_KEY, createHash("sha256").update(formatKey(key)).digest("hex")]]);
  }

  /**
   * Whether a header has a value that the step took out of the row. Another producer may have chosen any column as its record
   * key, and mq-bridge writes the whole row into `postgres.key` with REPLICA IDENTITY FULL.
   */
  private revealsValue(header: string, event: Message, key: string | undefined): boolean {
    const keyValues = scalarsOf(parseMetadata(key));
    const values = scalarsOf(parseMetadata(header) ?? header).filter((value) => !keyValues.includes(value));
    if (values.length === 0) return false;

    const before = scalarsOf(parseRowObject(event.payload));
    const after = scalarsOf(parseRowObject(this.step.mapRow(event)));
    return values.some((value) => before.includes(value) && !after.includes(value));
  }

  private needsKey(column: string): boolean {
    return this.isApplied || this.step.requiresKey(column);
  }

  private keyLost(column: string, table: string | undefined): MqbError {
    return this.failure(
      `it masks, removes or overwrites ${column}, which is in the key of ${table ?? "the change events"}, so updates and deletes could not find their row`,
      `keep the key under any name, and write a formula that could give two rows one value to another field; to hide its values, use hash instead, as in edit?hash=${column}`,
    );
  }
}

/** Sets or removes an entry. A sender's value stays marked as such, and its mark must not keep the former value. */
function replace(metadata: Map<string, string>, name: string, value: string | undefined): void {
  for (const key of [name, RECEIVED_PREFIX + name]) {
    if (value === undefined) metadata.delete(key);
    else if (metadata.has(key)) metadata.set(key, value);
  }
}

function formatKey(key: JsonObject): string {
  return formatChangeKey(Array.from(key, ([name, value]) => [name, writeJson(value).toString()]));
}

/** Whether a string became a number that another string could also become, as `"07"` and `"7"` do. */
function losesSpelling(key: JsonObject, mapped: JsonObject): boolean {
  return [...key].some(
    ([name, value]) =>
      typeof value === "string" &&
      mapped.get(name) instanceof JsonNumber &&
      !INTEGER.test(value) &&
      !scalarsOf(key).includes(`${mapped.get(name)}`),
  );
}

function hasSameValues(a: JsonObject, b: JsonObject): boolean {
  return JSON.stringify(scalarsOf(a).sort()) === JSON.stringify(scalarsOf(b).sort());
}

/** The strings and numbers in a value, as text. */
function scalarsOf(value: JsonValue | undefined): string[] {
  if (typeof value === "string" || value instanceof JsonNumber) return [`${value}`];
  if (value === undefined || !(isJsonArray(value) || isJsonObject(value))) return [];
  return [...value.values()].flatMap(scalarsOf);
}

function parseMetadata(json: string | undefined): JsonValue | undefined {
  return json === undefined ? undefined : tryParse(Buffer.from(json));
}
