import type { ControlKey, Metadata, OpenContext } from "@mqb/core/plugin";
import { tryParseJson } from "@mqb/json";
import { changeErrors } from "../../errors.ts";

/** Metadata keys of a change event. Every CDC source sets them in addition to its system-specific metadata. */
export const CHANGE_METADATA = {
  operation: "mqb.change.operation",
  table: "mqb.change.table",
  key: "mqb.change.key",
  previousKey: "mqb.change.previous_key",
  isRowKey: "mqb.change.is_row_key",
  unchanged: "mqb.change.unchanged",
  requiresRow: "mqb.change.requires_row",
  oldRow: "mqb.change.old_row",
  position: "mqb.change.position",
  order: "mqb.change.order",
  ordering: "mqb.change.ordering",
} as const;

const ENABLED_BY = "a change data capture input, or apply_changes: true";

/** The `controlMetadata` of a plugin whose sink can apply change events. */
export const CHANGE_CONTROL_KEYS: readonly ControlKey[] = [
  {
    key: CHANGE_METADATA.operation,
    effect: "upserts or deletes a row, or empties the table",
    hostileValue: "truncate",
  },
  { key: CHANGE_METADATA.table, effect: "selects the table", hostileValue: "public.hostile" },
  { key: CHANGE_METADATA.key, effect: "selects the row", hostileValue: '{"id":1}' },
  { key: CHANGE_METADATA.previousKey, effect: "removes the row with that key", hostileValue: '{"id":2}' },
  { key: CHANGE_METADATA.unchanged, effect: "keeps the stored values of fields", hostileValue: '["payload"]' },
  { key: CHANGE_METADATA.position, effect: "skips a change that was already applied", hostileValue: "0" },
  { key: CHANGE_METADATA.isRowKey, effect: "selects the row by all of its values", hostileValue: "true" },
  { key: CHANGE_METADATA.requiresRow, effect: "fails an update whose row is missing", hostileValue: "true" },
  { key: CHANGE_METADATA.ordering, effect: "fails an update, delete or truncate", hostileValue: "none" },
].map((control) => ({ ...control, enabledBy: ENABLED_BY }));

/**
 * What a sink that can apply change events does with one.
 * - `apply`: it upserts, deletes or truncates.
 * - `append`: it writes the event as an ordinary record.
 * - `reject`: the message fails, because its sender is not known to be a change stream.
 */
export type ChangeMode = "apply" | "append" | "reject";

/**
 * Decides how a sink treats change events. Declare the capability `appliesChanges` if the result is `apply`.
 * @param applyChanges The sink's option `apply_changes`, which must have no default.
 * @param onlyInserts No option asks the sink to replace records. By default, it then keeps a log of the events that its route
 * captures, as in mq-bridge. It still applies those of a mirror, and those that the input is told to decode.
 */
export function changeMode(
  applyChanges: boolean | null | undefined,
  { routeInput, storesDeadLetters }: Pick<OpenContext, "routeInput" | "storesDeadLetters">,
  onlyInserts = false,
): ChangeMode {
  if (applyChanges != null) return applyChanges ? "apply" : "append";
  // A failed delete or truncate must not remove earlier dead letters.
  if (storesDeadLetters) return "append";
  if (!routeInput?.changes) return "reject";

  const keepsLog = onlyInserts && !routeInput.mirrors && !routeInput.forwardsChanges;
  return keepsLog ? "append" : "apply";
}

/**
 * Returns the change that a sink must apply for a message, or `undefined` to write it as an ordinary record.
 *
 * @throws `MQB_CHANGE_NOT_ENABLED` (permanent) for an event in the mode `reject`; `MQB_CHANGE_INVALID` (permanent);
 * `MQB_CHANGE_UNORDERED` (permanent) for an event that depends on an order which its transport has not kept.
 */
export function changeToApply(metadata: Metadata, mode: ChangeMode): ChangeEvent | undefined {
  if (mode === "apply") {
    const event = readChangeEvent(metadata);
    if (event?.ordering !== undefined) checkOrdering(event);
    return event;
  }
  if (mode === "reject" && metadata.has(CHANGE_METADATA.operation)) throw changeErrors.NOT_ENABLED({});
  return undefined;
}

/** An insert needs no check: any other change of its row is rejected, or arrives in order. */
function checkOrdering({ operation, table, key, previousKey, ordering }: ChangeEvent): void {
  if (ordering === "table" || operation === "insert") return;

  let reason: string | undefined;
  if (operation === "truncate") reason = "it could remove later rows or leave earlier ones";
  else if (previousKey !== undefined) reason = "it changes the key, and could overtake changes of the old key";
  else if (ordering === "none" || key === undefined) reason = "it could overtake other changes of its row";
  if (reason !== undefined) throw changeErrors.UNORDERED({ operation, table: table ?? "its table", reason });
}

/** What a sink that can apply change events says about an empty payload where it needs a row. */
export const TOMBSTONE_REMEDY =
  "if it is a Kafka tombstone that should delete its row, add key_field=id to the Kafka source, where id is the field that holds the record's key";

const OPERATIONS = ["insert", "update", "delete", "truncate"] as const;

/** Snapshot rows are inserts. Events can be redelivered, so a sink applies both `insert` and `update` as upserts. */
export type ChangeOperation = (typeof OPERATIONS)[number];

/**
 * A system-neutral description of one change. The message payload is a JSON object: the new row for `insert` and
 * `update`, at least the key fields for `delete`, and `{}` for `truncate`.
 */
export interface ChangeEvent {
  readonly operation: ChangeOperation;
  /** Qualified name of the source table or collection, such as `public.orders`. */
  readonly table?: string | undefined;
  /** The row's key, from {@link formatChangeKey}. Absent for `truncate` and for tables without a key. */
  readonly key?: string | undefined;
  /** The key before an update that changed it, in the same format. */
  readonly previousKey?: string | undefined;
  /** The table has no key, so `key` is the whole row. Its columns may be masked or removed like any others. */
  readonly isRowKey?: boolean | undefined;
  /** Fields that the payload omits because they did not change. A sink must keep their stored values. */
  readonly unchanged?: readonly string[] | undefined;
  /**
   * Set by a filter, which may have withheld the row until this update. If the sink has no row to take the `unchanged` values
   * from, it must fail instead of writing an incomplete one.
   */
  readonly requiresRow?: boolean | undefined;
  /**
   * With the source's option `old_values`: the row before an `update` or `delete`, as a JSON object with the value forms
   * of the payload. A middleware that hides fields of the payload must use `ChangeStep` or {@link mapOldRow}.
   */
  readonly oldRow?: string | undefined;
  /** Opaque log position: unique per change and the same on redelivery. Absent for snapshot rows. */
  readonly position?: string | undefined;
  /** Sorts, as a string, the snapshot rows and changes of a row, and the truncates of its table, in source order. */
  readonly order?: string | undefined;
  /**
   * Set by a transport with several partitions: the events that still arrive in source order. They are those of the `table`,
   * those of each `row`, or `none`. {@link changeToApply} rejects an event that needs more.
   */
  readonly ordering?: "table" | "row" | "none" | undefined;
}

/**
 * Formats a row key as a JSON object with sorted field names, so that one row always yields the same bytes.
 * Parse it with `parseJson` from `@mqb/json`: `JSON.parse` rounds 64-bit integers.
 *
 * @param fields Pairs of field name and JSON-encoded value, encoded as in the payload.
 * @example formatChangeKey([["tenant", '"eu"'], ["id", "7"]]) // {"id":7,"tenant":"eu"}
 */
export function formatChangeKey(fields: Iterable<readonly [name: string, json: string]>): string {
  const sorted = [...fields].sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${sorted.map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")}}`;
}

/**
 * Formats a `ChangeEvent.order` from its parts, the most significant first. Each must be below 2^64.
 * @example changeOrder(255n, 1) // "00000000000000ff-0000000000000001"
 */
export function changeOrder(...parts: readonly (bigint | number)[]): string {
  return parts.map((part) => part.toString(16).padStart(16, "0")).join("-");
}

/** Adds a change event to the metadata of a new message. Omits `previousKey` if it equals `key`. */
export function writeChangeEvent(metadata: Map<string, string>, event: ChangeEvent): void {
  const { operation, table, key, previousKey, unchanged, oldRow, position, order } = event;
  metadata.set(CHANGE_METADATA.operation, operation);
  if (table !== undefined) metadata.set(CHANGE_METADATA.table, table);
  if (key !== undefined) metadata.set(CHANGE_METADATA.key, key);
  if (previousKey !== undefined && previousKey !== key) metadata.set(CHANGE_METADATA.previousKey, previousKey);
  if (key !== undefined && event.isRowKey) metadata.set(CHANGE_METADATA.isRowKey, "true");
  if (position !== undefined) metadata.set(CHANGE_METADATA.position, position);
  if (order !== undefined) metadata.set(CHANGE_METADATA.order, order);
  if (event.ordering !== undefined) metadata.set(CHANGE_METADATA.ordering, event.ordering);
  if (unchanged?.length) metadata.set(CHANGE_METADATA.unchanged, JSON.stringify(unchanged));
  if (event.requiresRow) metadata.set(CHANGE_METADATA.requiresRow, "true");
  if (oldRow !== undefined) metadata.set(CHANGE_METADATA.oldRow, oldRow);
}

/** Names an event in errors and dead letters, as in `update of {"id":7} in public.orders`. */
export function locateChange(metadata: Metadata): string {
  const operation = metadata.get(CHANGE_METADATA.operation) ?? "a change";
  const table = metadata.get(CHANGE_METADATA.table) ?? "a table";
  // A whole row may have columns that the route hides.
  const key = metadata.has(CHANGE_METADATA.isRowKey) ? undefined : metadata.get(CHANGE_METADATA.key);
  return key === undefined ? `${operation} on ${table}` : `${operation} of ${key} in ${table}`;
}

/** Returns the metadata with its old row replaced, or removed if `map` returns `undefined`. Without one it is unchanged. */
export function mapOldRow(metadata: Metadata, map: (oldRow: string) => string | undefined): Metadata {
  const oldRow = metadata.get(CHANGE_METADATA.oldRow);
  if (oldRow === undefined) return metadata;
  const mapped = map(oldRow);
  const copy = new Map(metadata);
  if (mapped === undefined) copy.delete(CHANGE_METADATA.oldRow);
  else copy.set(CHANGE_METADATA.oldRow, mapped);
  return copy;
}

/**
 * Reads the change event from a message's metadata. Returns `undefined` for an ordinary message.
 *
 * @throws `MQB_CHANGE_INVALID` (permanent) if the metadata is malformed.
 */
export function readChangeEvent(metadata: Metadata): ChangeEvent | undefined {
  const name = metadata.get(CHANGE_METADATA.operation);
  if (name === undefined) return undefined;
  const operation = OPERATIONS.find((known) => known === name);
  if (!operation)
    throw changeErrors.INVALID({ key: CHANGE_METADATA.operation, expected: `one of ${OPERATIONS.join(", ")}` });
  return {
    operation,
    table: metadata.get(CHANGE_METADATA.table),
    key: readKey(metadata, CHANGE_METADATA.key),
    previousKey: readKey(metadata, CHANGE_METADATA.previousKey),
    isRowKey: metadata.has(CHANGE_METADATA.isRowKey) || undefined,
    unchanged: readUnchanged(metadata),
    requiresRow: metadata.has(CHANGE_METADATA.requiresRow) || undefined,
    oldRow: metadata.get(CHANGE_METADATA.oldRow),
    position: metadata.get(CHANGE_METADATA.position),
    order: metadata.get(CHANGE_METADATA.order),
    ordering: readOrdering(metadata),
  };
}

function readOrdering(metadata: Metadata): ChangeEvent["ordering"] {
  const value = metadata.get(CHANGE_METADATA.ordering);
  if (value === undefined || value === "table" || value === "row" || value === "none") return value;
  throw changeErrors.INVALID({ key: CHANGE_METADATA.ordering, expected: "one of table, row, none" });
}

function readKey(metadata: Metadata, key: string): string | undefined {
  const json = metadata.get(key);
  if (json === undefined) return undefined;
  const value = tryParseJson(json);
  // An empty key would match every row.
  if (typeof value === "object" && value !== null && !Array.isArray(value) && Object.keys(value).length > 0)
    return json;
  throw changeErrors.INVALID({ key, expected: "a JSON object with at least one field" });
}

function readUnchanged(metadata: Metadata): string[] | undefined {
  const json = metadata.get(CHANGE_METADATA.unchanged);
  if (json === undefined) return undefined;
  const value = tryParseJson(json);
  if (Array.isArray(value) && value.every((name) => typeof name === "string")) return value;
  throw changeErrors.INVALID({ key: CHANGE_METADATA.unchanged, expected: "a JSON array of field names" });
}
