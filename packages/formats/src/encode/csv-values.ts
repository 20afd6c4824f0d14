/** The values of a record that its CSV row would not tell apart. */
import type { Payloads } from "@mqb/codecs";
import { batchOf, type Message, type MessageBatch } from "@mqb/core/plugin";
import { isJsonArray, isJsonObject, type JsonValue, spliceFields, tryParse } from "@mqb/json";
import { payloadsOf } from "./encoder.ts";

/** Metadata key in which SQL inputs list the columns that hold the JSON value `null` rather than SQL NULL. */
const JSON_NULLS = "mqb.sql.json_nulls";
const NULL_TEXT = Buffer.from('"null"');
const KEY_WITH_DOT = /\.[^".]*"\s*:/;
const NESTED_OBJECT = /:\s*\{/;

/** Returns the payloads, in which each JSON `null` of a SQL column is its JSON text, like the column's other values. */
export function withJsonNulls(batch: MessageBatch): Payloads {
  const payloads = payloadsOf(batch);
  // Search the bytes first, because reading metadata may decode it.
  if (!bytesOf(payloads).includes("null")) return payloads;

  for (let index = 0; index < batch.length; index++)
    if (batch.metadata(index).has(JSON_NULLS)) return payloadsOf(batchOf(Array.from(batch, spellJsonNulls)));
  return payloads;
}

function spellJsonNulls(message: Message): Message {
  const { payload, metadata } = message;
  const names = tryParse(Buffer.from(metadata.get(JSON_NULLS) ?? ""));
  if (names === undefined || !isJsonArray(names)) return message;

  const row = tryParse(payload);
  if (row === undefined || !isJsonObject(row)) return message;

  const nulls = names.filter((name): name is string => typeof name === "string" && row.get(name) === null);
  const edits = nulls.map((name) => ({ path: [name], value: NULL_TEXT }));
  return message.with({ payload: spliceFields(payload, 0, payload.length, edits) });
}

/** A cheap filter for `findSharedColumn`. */
export function mayShareColumn(payloads: Payloads, columns: readonly string[]): boolean {
  if (!columns.some((name) => name.includes("."))) return false;

  const text = bytesOf(payloads).toString("latin1");
  return NESTED_OBJECT.test(text) && KEY_WITH_DOT.test(text);
}

/** Returns a column that two fields of a record are flattened into, such as `a.b` for `{"a.b":1,"a":{"b":2}}`. */
export function findSharedColumn(record: Buffer, columns: ReadonlySet<string>): string | undefined {
  const filled = new Set<string>();
  const visit = (value: JsonValue | undefined, prefix: string): string | undefined => {
    if (value === undefined || !isJsonObject(value)) return undefined;

    for (const [key, member] of value) {
      const name = prefix + key;
      const shared = filled.has(name) ? name : undefined;
      const found = columns.has(name) ? shared : visit(member, `${name}.`);
      if (found !== undefined) return found;
      if (columns.has(name)) filled.add(name);
    }
    return undefined;
  };
  return visit(tryParse(record), "");
}

/** The range of bytes that contains all payloads. */
function bytesOf({ bytes, starts, ends, count }: Payloads): Buffer {
  let [from, to] = [bytes.length, 0];
  for (let index = 0; index < count; index++) {
    from = Math.min(from, starts[index]!);
    to = Math.max(to, ends[index]!);
  }
  return bytes.subarray(from, to);
}
