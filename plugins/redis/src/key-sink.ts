import {
  ACCEPTED,
  asBuffer,
  batchSink,
  type ConnectorContext,
  Destination,
  errors,
  failed,
  MessageOption,
  OmittedMetadata,
  type Outcome,
  templateParts,
} from "@mqb/sdk";
import { CHANGE_METADATA, checkUniqueId, isJsonObject, type JsonValue, parseJson, writeJson } from "@mqb/sdk/tables";
import { inKeyOrder } from "./cluster.ts";
import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";
import type { Value } from "./convert.ts";

/** A string's value, or the fields of a hash. A null field is removed. */
type Content = Value | ReadonlyMap<string, JsonValue>;

interface Write {
  readonly key: string;
  readonly content: Content;
}

/** Writes each message to a key of its own, as a string (`key`) or a hash (`hash`). */
export const keySink = batchSink<Config, Client, Write>({
  capabilities: () => ({ confirms: true, keepsOrder: "replaces values by key" }),
  open(context) {
    const { client, config, target } = context;
    const keys = new Destination(config.key ?? config.hash!, context, (name) => (name ? undefined : "it is empty"));
    const values = config.value == null ? undefined : new MessageOption("value", config.value, context);
    const omitted = new OmittedMetadata(context);
    const reject = (reason: string, hint: string): Error => errors.REJECTED({ target, reason }, { hint });
    let isChecked = false;
    return {
      limits: { messages: 1024 },
      async beforeBatch() {
        if (!isChecked) await warnOfSharedKeys(context);
        isChecked = true;
      },
      toRecord(batch, index) {
        const [metadata, payload] = [batch.metadata(index), asBuffer(batch.payload(index))];
        if (payload.length === 0 || /^(?:delete|truncate)$/.test(metadata.get(CHANGE_METADATA.operation) ?? ""))
          throw reject(
            "it is empty or a delete, and this target does not delete keys",
            "filter out such messages, and set ttl so that their keys expire",
          );
        omitted.reportAll(metadata, "a key has only a value");
        const key = keys.resolve(batch, index);
        if (config.hash != null) {
          const content = membersOf(payload);
          if (content?.size) return { key, content };
          throw reject("a hash needs a JSON object with at least one member", "write a string with key=TEMPLATE");
        }
        const content = values ? values.resolve(batch, index) : payload;
        if (content === undefined) throw reject("the value is null", "filter out such messages");
        return { key, content };
      },
      async write(records) {
        const outcomes = await inKeyOrder(client, records, keyOf, (record) => write(context, record));
        await client.awaitReplicas?.();
        return outcomes;
      },
    };
  },
});

/** Warns if the rows of a table can get the same key. */
async function warnOfSharedKeys(context: ConnectorContext<Config, Client>): Promise<void> {
  const { key, hash } = context.config;
  const parts = templateParts(key ?? hash);
  if (parts.length === 0 || !parts.every((part) => part.startsWith("payload:"))) return;

  const fields = parts.map((part) => part.slice("payload:".length));
  const option = key == null ? "hash" : "key";
  const id = { option, fields, remedy: `use the source's key in ${option}`, appliesChanges: false };
  for (const table of await context.tables.describeInput()) {
    const warning = checkUniqueId(id, table, context);
    if (warning !== undefined) context.log.warn(warning);
  }
}

function keyOf({ key }: Write): string {
  return key;
}

/** Sends the commands that change the value before it awaits, so that the writes to one key keep their order. */
async function write({ client, config, target }: ConnectorContext<Config, Client>, record: Write): Promise<Outcome> {
  const { key, content } = record;
  if (typeof content === "string" || Buffer.isBuffer(content)) {
    await (config.ttl == null ? client.set(key, content) : client.set(key, content, "EX", config.ttl));
    return ACCEPTED;
  }
  const fields = [...content].flatMap(([name, value]) =>
    value === null ? [] : [name, typeof value === "string" ? value : writeJson(value).toString()],
  );
  const nulls = [...content.keys()].filter((name) => content.get(name) === null);
  try {
    await Promise.all([fields.length > 0 && client.hset(key, fields), nulls.length > 0 && client.hdel(key, ...nulls)]);
  } catch (error) {
    if (!(error as Error).message.startsWith("WRONGTYPE")) throw error;
    const reason = `the key ${JSON.stringify(key.slice(0, 100))} is not a hash`;
    return failed(errors.REJECTED({ target, reason }, { hint: "delete the key, or use another prefix" }));
  }
  if (config.ttl != null) await client.expire(key, config.ttl);
  return ACCEPTED;
}

function membersOf(payload: Buffer): ReadonlyMap<string, JsonValue> | undefined {
  try {
    const json = parseJson(payload, { duplicateKeys: "reject" });
    return isJsonObject(json) ? json : undefined;
  } catch {
    return undefined;
  }
}
