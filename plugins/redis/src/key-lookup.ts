import { isUtf8 } from "node:buffer";
import { batchSink, errors, failed, Message, type MessageId, type Outcome, replied, Template } from "@mqb/sdk";
import { writeJson } from "@mqb/sdk/tables";
import type { Config } from "./config.ts";
import { type Client, isCluster } from "./connection.ts";

interface Request {
  readonly id: MessageId;
  /** Absent if the message lacks a value of the template. Like a NULL parameter of a query, that finds nothing. */
  readonly key: string | undefined;
}

/** The value of a string, the alternating names and values of a hash, null for a missing string, or the command's error. */
type Stored = Buffer | Buffer[] | null | Error;

/** An empty reply means "not found", so an empty string is replied as JSON. */
const EMPTY_STRING = '""';

/** Replies to each message with the string (`key`) or the hash (`hash`) that it names. It writes nothing. */
export const keyLookup = batchSink<Config, Client, Request>({
  capabilities: () => ({ confirms: true, replies: true, ordered: false, readOnly: true }),
  hints: () => ({ batchedReplies: true }),
  open({ client, config, clock, target }) {
    const keys = new Template(config.key ?? config.hash!, { clock, env: process.env, counter: { next: 0 } });
    const isHash = config.hash != null;

    function reject(key: string, problem: string, hint: string): Outcome {
      const reason = `the key ${JSON.stringify(key.slice(0, 100))} ${problem}`;
      return failed(errors.REJECTED({ target, reason }, { hint }));
    }

    function toOutcome(id: MessageId, key: string, stored: Stored): Outcome {
      if (stored === null) return reply("", id);
      if (Buffer.isBuffer(stored)) return reply(stored.length === 0 ? EMPTY_STRING : stored, id);

      if (Array.isArray(stored)) {
        // Redis has no empty hashes, so this one is missing.
        if (stored.length === 0) return reply("", id);
        if (stored.every((text) => isUtf8(text))) return reply(hashToJson(stored), id);
        return reject(key, "has a field that is not UTF-8", "store binary values in Base64");
      }

      if (!stored.message.startsWith("WRONGTYPE")) throw stored;
      return reject(key, `is not a ${isHash ? "hash" : "string"}`, "read a string with key=…, and a hash with hash=…");
    }

    return {
      toRecord: (batch, index) => ({ id: batch.id(index), key: keys.resolve(batch, index) }),
      async write(requests) {
        const distinct = new Set(requests.flatMap(({ key }) => key ?? []));
        const stored = await readAll(client, isHash ? "HGETALL" : "GET", [...distinct]);
        return requests.map(({ id, key }) =>
          key === undefined ? reply("", id) : toOutcome(id, key, stored.get(key)!),
        );
      },
    };
  },
});

/**
 * Sends one command per key, without waiting between them, so that a batch takes one round trip. MGET would report a key of
 * another type as missing, and a cluster rejects it for keys of several slots.
 */
async function readAll(client: Client, command: string, keys: readonly string[]): Promise<Map<string, Stored>> {
  const read = (key: string) => client.callBuffer(command, key).catch((error: unknown) => error);

  // Corking joins the commands into one write. A cluster has a socket for each node.
  const socket = isCluster(client) ? undefined : client.stream;
  socket?.cork();
  const pending = keys.map(read);
  socket?.uncork();

  const results = await Promise.all(pending);
  return new Map(keys.map((key, index) => [key, results[index] as Stored]));
}

function hashToJson(parts: readonly Buffer[]): Uint8Array {
  const fields = new Map<string, string>();
  for (let i = 0; i < parts.length; i += 2) fields.set(parts[i]!.toString(), parts[i + 1]!.toString());
  return writeJson(fields);
}

function reply(payload: Uint8Array | string, id: MessageId): Outcome {
  return replied(new Message(payload, undefined, id));
}
