import { type ConnectorContext, errors, Message, pollSource, sessionKey } from "@mqb/sdk";
import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";
import { fieldsToJson, type Pair, textOrBytes, valueToJson } from "./convert.ts";
import { scanKeys } from "./shards.ts";

type Context = ConnectorContext<Config, Client>;

/** Not `key`, which is a common field of hashes. */
const KEY_FIELD = "redis_key";

/** The keys that were read, as Latin-1 strings. SCAN can return a key twice, and starts again after a reconnect. */
const SEEN = sessionKey<Set<string>>("redis keys that were read");

/** Reads each key that matches a pattern once, as a JSON object with its name and value. */
export const keysSource = pollSource<Config, Client, string>({
  capabilities: () => ({
    redelivery: "in-process",
    orderedCommit: false,
    order: "none",
    bounded: true,
    advances: false,
  }),
  readOnly: true,
  toMessage: (row) => new Message(row),
  async open(context) {
    const { config, draining, readOnly, session, target } = context;
    if (!draining && !readOnly)
      throw errors.INVALID_CONFIG({ target, reason: "keys cannot be followed" }, { hint: "set exit_on_empty: true" });
    const seen = session.get(SEEN) ?? new Set<string>();
    session.set(SEEN, seen);
    let pages: AsyncGenerator<Buffer[]> | undefined;
    return {
      keepsItems: true,
      locate: (row) => `key ${JSON.stringify((JSON.parse(row) as Record<string, unknown>)[KEY_FIELD])}`,
      async poll(_max, signal) {
        pages ??= scanKeys(context, config.keys!, signal);
        // An empty result ends the drain, so pages without a match are skipped here.
        for (let page = await pages.next(); !page.done; page = await pages.next()) {
          const keys = new Map(page.value.map((key) => [key.toString("latin1"), key]));
          const unread = [...keys].filter(([name]) => !seen.has(name));
          const rows = await Promise.all(unread.map(([, key]) => readKey(context, key)));
          for (const [name] of unread) seen.add(name);
          if (signal.aborted || rows.some((row) => row !== undefined)) return rows.filter((row) => row !== undefined);
        }
        if (seen.size > 0) return [];
        throw errors.NOT_FOUND(
          { target, reason: "no key matches" },
          { hint: "check the pattern, such as user:*, and the database number" },
        );
      },
    };
  },
});

/** Returns the row of a key, or `undefined` if the key has expired or was deleted since the scan. */
async function readKey({ client, target }: Context, key: Buffer): Promise<string | undefined> {
  const row = (value: string): string => `{"${KEY_FIELD}":${toJson(key)},"value":${value}}`;
  const array = (items: readonly string[]) => (items.length === 0 ? undefined : row(`[${items.join(",")}]`));
  const type = await client.type(key);
  switch (type) {
    case "none":
      return undefined;
    case "string": {
      const value = await client.getBuffer(key);
      return value === null ? undefined : row(toJson(value));
    }
    case "hash": {
      // In lower case, ioredis would convert the reply to an object, which corrupts binary field names.
      const fields = pairsOf((await client.callBuffer("HGETALL", key)) as Buffer[]);
      if (fields.length === 0) return undefined;
      const isFlat = fields.every(([name]) => typeof name === "string" && name !== KEY_FIELD);
      return isFlat ? fieldsToJson([[KEY_FIELD, textOrBytes(key)], ...fields]) : row(fieldsToJson(fields));
    }
    case "list":
      return array((await client.lrangeBuffer(key, 0, -1)).map(toJson));
    case "set":
      return array((await client.smembersBuffer(key)).map(toJson));
    case "zset": {
      const members = pairsOf((await client.callBuffer("ZRANGE", key, 0, -1, "WITHSCORES")) as Buffer[]);
      return array(members.map(([member, score]) => `{"member":${valueToJson(member)},"score":${scoreToJson(score)}}`));
    }
    case "stream": {
      const entries = await client.xrangeBuffer(key, "-", "+");
      const items = entries.map(([id, fields]) => `{"id":${toJson(id)},"fields":${fieldsToJson(pairsOf(fields))}}`);
      return row(`[${items.join(",")}]`);
    }
    default:
      throw errors.INVALID_CONFIG(
        { target, reason: `the key ${toJson(key)} has the unsupported type ${type}` },
        { hint: "use a pattern that does not match it" },
      );
  }
}

function toJson(bytes: Buffer): string {
  return valueToJson(textOrBytes(bytes));
}

/** JSON has no number for `inf` and `-inf`, so they remain strings. */
function scoreToJson(score: Pair[1]): string {
  return Number.isFinite(Number(score)) ? `${Number(score)}` : valueToJson(score);
}

function pairsOf(items: readonly Buffer[]): Pair[] {
  return Array.from({ length: items.length / 2 }, (_, n) => [
    textOrBytes(items[2 * n]!),
    textOrBytes(items[2 * n + 1]!),
  ]);
}
