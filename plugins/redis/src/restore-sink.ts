import { ACCEPTED, asBuffer, batchSink, errors, failed, type Outcome } from "@mqb/sdk";
import { tryParseJson } from "@mqb/sdk/unstable";
import type { Redis } from "ioredis";
import * as z from "zod";
import { databaseId } from "./client.ts";
import type { Config } from "./config.ts";
import { DUMP_LINK } from "./keys.ts";

const bytes = z.base64().transform((text) => Buffer.from(text, "base64"));
const dumpSchema = z.object({
  redis_key: z.union([z.string(), z.object({ base64: bytes }).transform(({ base64 }) => base64)]),
  dump: bytes,
  ttl_ms: z.int().min(1).nullable(),
});

/** Restores the rows of an input with `dump`, and replaces existing keys. */
export const restoreSink = batchSink<Config, Redis, z.output<typeof dumpSchema>>({
  capabilities: () => ({ confirms: true, keepsOrder: "replaces values by key" }),
  async open(context) {
    const { client, target } = context;
    const database = await databaseId(client);
    const link = DUMP_LINK.of(context);
    /** Restoring a key onto itself would undo the writes since its dump. */
    function isSource({ redis_key: key }: z.output<typeof dumpSchema>): boolean {
      const { source } = link;
      return (
        source !== undefined && source.database === database && source.seen.has(Buffer.from(key).toString("latin1"))
      );
    }
    async function restore({ redis_key: key, dump, ttl_ms: ttl }: z.output<typeof dumpSchema>): Promise<Outcome> {
      try {
        await client.restore(key, ttl ?? 0, dump, "REPLACE");
        return ACCEPTED;
      } catch (error) {
        if (!/^ERR (?:DUMP payload|Bad data)/.test((error as Error).message)) throw error;
        const reason = `the server cannot read the dump of the key ${JSON.stringify(key.toString().slice(0, 100))}`;
        return failed(errors.REJECTED({ target, reason }, { hint: "use a server that is not older than the source" }));
      }
    }
    return {
      limits: { messages: 1024 },
      toRecord(batch, index) {
        const { data } = dumpSchema.safeParse(tryParseJson(asBuffer(batch.payload(index)).toString()));
        if (data) return data;
        const hint = "read the keys with keys=PATTERN&dump=true";
        throw errors.REJECTED({ target, reason: "it is not the dump of a key" }, { hint });
      },
      async write(records) {
        if (!records.some(isSource)) return await Promise.all(records.map(restore));
        throw errors.INVALID_CONFIG(
          { target, reason: "the input reads the same database, so a key would replace itself" },
          { hint: "name another server or database, as in redis://host/2" },
        );
      },
    };
  },
});
