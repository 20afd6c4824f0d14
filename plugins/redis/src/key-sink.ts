import {
  asBuffer,
  batchSink,
  type ConnectorContext,
  Destination,
  errors,
  type MessageBatch,
  MessageOption,
  OmittedMetadata,
  templateParts,
} from "@mqb/sdk";
import {
  changeMode,
  checkUniqueId,
  isJsonObject,
  type JsonValue,
  parseJsonIfValid,
  TOMBSTONE_REMEDY,
} from "@mqb/sdk/tables";
import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";
import { KeyChanges } from "./key-changes.ts";
import { type Content, type KeyWrite, writeKeys } from "./key-writes.ts";

/** Writes each message to a key of its own, as a string (`key`) or a hash (`hash`), and applies change events to those keys. */
export const keySink = batchSink<Config, Client, KeyWrite>({
  capabilities: (config, context) => ({
    confirms: true,
    keepsOrder: "replaces values by key",
    appliesChanges: changeMode(config.apply_changes, context) === "apply",
    completesUpdates: changeMode(config.apply_changes, context) === "apply" && config.value == null,
  }),
  open(context) {
    const { config, target } = context;
    const keys = new Destination(config.key ?? config.hash!, context, (name) => (name ? undefined : "it is empty"));
    const changes = new KeyChanges(context, keys);
    const values = config.value == null ? undefined : new MessageOption("value", config.value, context);
    const valueParts = templateParts(config.value);
    const omitted = new OmittedMetadata(context);
    const reject = (reason: string, hint: string): Error => errors.REJECTED({ target, reason }, { hint });
    let isChecked = changes.mode === "apply";

    /** Returns `undefined` if the template of the value gives null. */
    const contentOf = (batch: MessageBatch, index: number): Content | undefined => {
      const payload = asBuffer(batch.payload(index));
      if (payload.length === 0) throw reject("the payload is empty", TOMBSTONE_REMEDY);
      if (config.hash == null) return values ? values.resolve(batch, index) : payload;

      const members = membersOf(payload);
      if (members?.size) return members;
      throw reject("a hash needs a JSON object with at least one member", "write a string with key=TEMPLATE");
    };

    return {
      limits: { messages: 1024 },
      async beforeBatch(batch) {
        if (!isChecked) await warnOfSharedKeys(context);
        isChecked = true;
        await changes.prepare(batch);
      },
      toRecord(batch, index) {
        const change = changes.read(batch.at(index));
        if (change?.operation === "truncate") return { key: undefined, content: undefined, change };
        if (change?.operation === "delete") return { key: change.oldKey, content: undefined };

        // The metadata of a change event describes the change, and is not a part of its row.
        if (!change) omitted.reportAll(batch.metadata(index), "a key has only a value");
        const needed = change?.unchanged.find(
          (name) => valueParts.includes(`payload:${name}`) || valueParts.includes("payload"),
        );
        if (needed !== undefined)
          throw reject(
            `the update omits the unchanged value of ${needed}, which value reads`,
            "set REPLICA IDENTITY FULL on the source table",
          );

        const [key, content] = [keys.resolve(batch, index), contentOf(batch, index)];
        if (content === undefined && !change) throw reject("the value is null", "filter out such messages");
        // The template of a value has everything that it reads.
        return { key, content, change: change && values ? { ...change, unchanged: [] } : change };
      },
      write: (records) => writeKeys(context, records),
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

function membersOf(payload: Buffer): ReadonlyMap<string, JsonValue> | undefined {
  const json = parseJsonIfValid(payload, { duplicateKeys: "reject" });
  return isJsonObject(json) ? json : undefined;
}
