import { ACCEPTED, type ConnectorContext, errors, failed, type Outcome } from "@mqb/sdk";
import { onlyInserts, replayErrors } from "@mqb/sdk/commands";
import { JsonNumber, type JsonObject, type JsonValue, parseRowObject, writeJson } from "@mqb/sdk/tables";
import { inKeyOrder } from "./cluster.ts";
import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";
import type { Value } from "./convert.ts";
import { ignore } from "./errors.ts";
import type { KeyChange } from "./key-changes.ts";
import { checkTruncate } from "./key-truncate.ts";

type Context = ConnectorContext<Config, Client>;

/** A string's value, or the fields of a hash. A null field is removed. */
export type Content = Value | JsonObject;

export interface KeyWrite {
  /** `undefined` for a truncate, and for the delete of a row that had no key. */
  readonly key: string | undefined;
  /** `undefined` deletes the key. */
  readonly content: Content | undefined;
  readonly change?: KeyChange | undefined;
}

/** Writes records in order. One that depends on a stored value waits for the earlier ones, and the others are pipelined. */
export async function writeKeys(context: Context, records: readonly KeyWrite[]): Promise<Outcome[]> {
  const { client, stopsAtFailure, target } = context;
  const outcomes: Outcome[] = [];
  while (outcomes.length < records.length) {
    const rest = records.slice(outcomes.length);
    const dependent = rest.findIndex((record) => readsStored(context, record));
    const run = dependent < 0 ? rest : rest.slice(0, dependent);
    const results =
      run.length > 0
        ? await inKeyOrder(
            client,
            run,
            ({ key = "" }) => key,
            (record) => write(context, record),
          )
        : [await writeAfterReading(context, rest[0]!, rest.slice(1))];
    outcomes.push(...results);
    if (stopsAtFailure && results.some(({ type }) => type === "failed")) break;
  }

  await client.awaitReplicas?.();
  return records.map((_, i) => outcomes[i] ?? failed(errors.NOT_ATTEMPTED({ target })));
}

function readsStored(context: Context, { key, change }: KeyWrite): boolean {
  if (!change) return onlyInserts(context);
  return change.operation === "truncate" || change.unchanged.length > 0 || (change.oldKey ?? key) !== key;
}

/** Completes an update from the stored row, writes it, and then deletes the key that the row had before. */
async function writeAfterReading(context: Context, record: KeyWrite, later: readonly KeyWrite[]): Promise<Outcome> {
  const { client, config, target } = context;
  const { key = "", change } = record;
  if (!change)
    return (await client.exists(key)) ? failed(replayErrors.MAY_OVERWRITE({ target })) : write(context, record);
  if (change.operation === "truncate") return await checkTruncate(context, change.table);

  const { oldKey = key, unchanged, owner } = change;
  const old = await readRow(context, oldKey);
  const isOwn = !owner || !old || !hasOtherOwner(old, owner);

  let outcome = ACCEPTED;
  // After a redelivery, the row is already under its new key.
  const stored = unchanged.length === 0 ? new Map() : (isOwn && old) || (await readRow(context, key));
  if (stored) outcome = await write(context, completed(record, stored));
  // A key with a `ttl` has expired, and a redelivered update may precede the delete of its row.
  else if (config.ttl == null && !later.some((other) => removes(other, key))) {
    const reason = `the update omits the unchanged value of ${unchanged.join(", ")}, and the key ${JSON.stringify(oldKey.slice(0, 100))} does not exist`;
    const hint = "set REPLICA IDENTITY FULL on the source table, and copy it again from a new position";
    return failed(errors.REJECTED({ target, reason }, { hint }));
  }

  if (outcome.type !== "failed" && oldKey !== key && isOwn) await client.del(oldKey);
  return outcome;
}

function removes({ key, content, change }: KeyWrite, name: string): boolean {
  return key === name ? content === undefined : change?.oldKey === name;
}

function completed(record: KeyWrite, stored: JsonObject): KeyWrite {
  const { content, change } = record;
  if (content === undefined || !change?.unchanged.length) return record;

  const isString = typeof content === "string" || Buffer.isBuffer(content);
  const row = new Map(isString ? parseRowObject(content) : content);
  for (const name of change.unchanged) if (stored.has(name)) row.set(name, stored.get(name)!);
  return { ...record, content: isString ? writeJson(row) : row };
}

/** Whether a stored row has another key in the source, as after two rows have swapped a unique value. */
function hasOtherOwner(stored: JsonObject, owner: JsonObject): boolean {
  const isPlain = (value: JsonValue) => typeof value === "string" || value instanceof JsonNumber;
  return [...owner].some(
    ([name, value]) => isPlain(value) && stored.has(name) && textOf(stored.get(name)!) !== textOf(value),
  );
}

/** Returns `undefined` if the key does not exist, or holds no row. */
async function readRow({ client, config }: Context, key: string): Promise<JsonObject | undefined> {
  if (config.hash == null) return parseRowObject((await client.getBuffer(key).catch(ignore("WRONGTYPE"))) ?? undefined);

  const fields = Object.entries((await client.hgetall(key).catch(ignore("WRONGTYPE"))) ?? {});
  return fields.length > 0 ? new Map(fields) : undefined;
}

/** Sends the commands that change the value before it awaits, so that the writes to one key keep their order. */
async function write(context: Context, { key, content, change }: KeyWrite): Promise<Outcome> {
  const { client, config, routeInput, target } = context;
  if (key === undefined) return ACCEPTED;
  if (content === undefined) {
    await client.del(key);
    return ACCEPTED;
  }
  if (typeof content === "string" || Buffer.isBuffer(content)) {
    await (config.ttl == null ? client.set(key, content) : client.set(key, content, "EX", config.ttl));
    return ACCEPTED;
  }

  const fields = [...content].flatMap(([name, value]) => (value === null ? [] : [name, textOf(value)]));
  const nulls = [...content.keys()].filter((name) => content.get(name) === null);
  // A row has a null for each empty column, but a MongoDB document omits the fields that an update has removed.
  const replaces = change !== undefined && routeInput?.extendedJson === true && fields.length > 0;
  try {
    if (replaces) await replaceHash(client, key, fields);
    else
      await Promise.all([
        fields.length > 0 && client.hset(key, fields),
        nulls.length > 0 && client.hdel(key, ...nulls),
      ]);
  } catch (error) {
    if (!(error as Error).message.startsWith("WRONGTYPE")) throw error;
    const reason = `the key ${JSON.stringify(key.slice(0, 100))} is not a hash`;
    return failed(errors.REJECTED({ target, reason }, { hint: "delete the key, or use another prefix" }));
  }
  if (config.ttl != null) await client.expire(key, config.ttl);
  return ACCEPTED;
}

/** Uses a transaction, so that no reader finds the key missing. */
async function replaceHash(client: Client, key: string, fields: string[]): Promise<void> {
  for (const [error] of (await client.multi().del(key).hset(key, fields).exec()) ?? []) if (error) throw error;
}

function textOf(value: JsonValue): string {
  return typeof value === "string" ? value : writeJson(value).toString();
}
