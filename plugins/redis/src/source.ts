import { type ConnectorContext, errors, type Poller, pollSource, provision, sessionKey, type Source } from "@mqb/sdk";
import type { Redis } from "ioredis";
import { groupInfo } from "./client.ts";
import { type Config, groupOf, streamOf } from "./config.ts";
import { type Entry, toMessage } from "./convert.ts";
import { ignore } from "./errors.ts";
import { DRAIN_POLL_MS, openGroup } from "./group.ts";
import { Readers, read } from "./reader.ts";

const POSITION_KEY = sessionKey<string>("redis position");

export const source: Source<Config, Redis> = {
  ...pollSource<Config, Redis, Entry>({
    capabilities: ({ subscriber_mode, read_from_start }) => ({
      redelivery: subscriber_mode ? "in-process" : "durable",
      orderedCommit: false,
      originKeys: ["mqb.src.redis_stream_id"],
      metadataKeys: ["*"],
      stableIds: true,
      bounded: !subscriber_mode || read_from_start,
      advances: !subscriber_mode,
    }),
    hints: ({ subscriber_mode }) =>
      subscriber_mode
        ? { durableSetting: "subscriber_mode: false", ephemeralSetting: "subscriber_mode: true" }
        : { scaling: "shared" },
    readOnly: true,
    async open(context) {
      if (context.draining) await requireStream(context);
      return context.config.subscriber_mode || context.readOnly ? openSubscriber(context) : openGroup(context);
    },
    toMessage: (entry, { config, positions, target }) =>
      toMessage(entry, target, config.source_metadata || positions, config.format === "fields"),
  }),
  resume(written, id) {
    if (id === undefined || written["subscriber_mode"] !== true) return written;
    const reason = "a subscriber stores no position to resume from";
    throw errors.INVALID_CONFIG({ target: "redis_streams", reason }, { hint: "remove subscriber_mode" });
  },
};

/** Outside a drain a stream may be missing: it has no settings, and a server without persistence loses it in a restart. */
async function requireStream(context: ConnectorContext<Config, Redis>): Promise<void> {
  const { client, config } = context;
  const stream = streamOf(config, context);
  await provision(context, {
    name: "the stream",
    // EXISTS is not in the ACL category of streams.
    find: () =>
      client
        .xinfo("GROUPS", stream)
        .catch(ignore("NOPERM"))
        .then(() => true, ignore("ERR no such key")),
    create: async () => true,
  });
}

/** Reads without a group. The position is an entry id rather than `$`, so that a reconnect skips nothing. */
async function openSubscriber(context: ConnectorContext<Config, Redis>): Promise<Poller<Entry>> {
  const { client, config, session } = context;
  const stream = streamOf(config, context);
  const [newest] = await client.xrevrange(stream, "+", "-", "COUNT", 1);
  // In a dry run, a group's entries are read without joining it.
  const group = config.subscriber_mode ? undefined : await groupInfo(client, stream, groupOf(config, context));
  if (group) session.set(POSITION_KEY, group.lastDelivered);
  if (!session.has(POSITION_KEY)) session.set(POSITION_KEY, newest && !config.read_from_start ? newest[0] : "0-0");
  const readers = await Readers.open(context, 1);
  // A drain of the whole stream ends after an empty read, which must not block.
  const isBounded = context.draining && (config.read_from_start || !config.subscriber_mode);
  const block = isBounded ? [] : ["BLOCK", readers.blockMs];
  return {
    intervalMs: isBounded ? DRAIN_POLL_MS : 0,
    async poll(max, signal) {
      readers.interruptOn(signal);
      const position = session.get(POSITION_KEY)!;
      const args = ["COUNT", readers.count(max), ...block, "STREAMS", stream, position];
      const entries = readers.toEntries(await read(readers.clients[0]!, "xread", args));
      if (entries.length > 0) session.set(POSITION_KEY, entries.at(-1)!.id);
      return entries;
    },
    close: () => readers.close(),
  };
}
