import {
  type BacklogContext,
  type ConnectorContext,
  errors,
  type Poller,
  pollSource,
  type Source,
  type SourceBacklog,
  sessionKey,
} from "@mqb/sdk";
import { groupInfo } from "./client.ts";
import { type Config, groupOf, joinsGroup, kindOf, streamOf } from "./config.ts";
import type { Client } from "./connection.ts";
import { type Entry, toMessage } from "./convert.ts";
import { ignore } from "./errors.ts";
import { DRAIN_POLL_MS, openGroup } from "./group.ts";
import { compareIds, newestId, predecessor, readsFromStart, START, startPosition, timeOfId } from "./position.ts";
import { Readers, read } from "./reader.ts";
import { ReadHistory } from "./rollback.ts";
import { streamExists } from "./stream-key.ts";

/** The entries after the position, up to `end` if the drain ends at the backlog. */
interface Range {
  readonly history: ReadHistory;
  readonly end: string | undefined;
}

const RANGE_KEY = sessionKey<Range>("redis range");

export const source: Source<Config, Client> = {
  ...pollSource<Config, Client, Entry>({
    capabilities: (config) => ({
      redelivery: joinsGroup(config) ? "durable" : "in-process",
      orderedCommit: false,
      order: joinsGroup(config) ? "single-reader" : "kept",
      originKeys: ["mqb.src.redis_stream_id"],
      metadataKeys: ["*"],
      system: { name: "redis" },
      stableIds: true,
      bounded: hasBacklog(config),
      advances: joinsGroup(config),
    }),
    hints(config) {
      if (joinsGroup(config)) return { scaling: "shared" };
      const option = config.subscriber_mode ? "subscriber_mode" : "peek";
      return { durableSetting: `${option}: false`, ephemeralSetting: `${option}: true` };
    },
    readOnly: true,
    async open(context) {
      const { config, drain, log, session, target } = context;
      const exists = await streamExists(
        context,
        drain !== undefined || (!joinsGroup(config) && !session.has(RANGE_KEY)),
      );
      // Outside a drain a stream may be missing: it has no settings, and a server without persistence loses it in a restart.
      if (drain && !exists) {
        const hint = "check the stream's name and the database number";
        throw errors.NOT_FOUND({ target, reason: "the key does not exist, and a drain does not create it" }, { hint });
      }
      if (joinsGroup(config) && !context.readOnly) return openGroup(context);
      if (!exists && hasBacklog(config)) log.warn(`${target} does not exist yet; waiting for its first entry`);
      return openSubscriber(context);
    },
    toMessage: (entry, { config, positions, target }) =>
      toMessage(entry, target, config.source_metadata || positions, config.format),
  }),
  resume(written, id) {
    if (id === undefined || (written["list"] != null && written["delete_acked"] === true)) return written;
    if ((written["list"] ?? written["channel"]) != null)
      throw errors.INVALID_CONFIG(
        { target: "Redis", reason: "only a stream has a position to resume from" },
        { hint: "omit --resume" },
      );
    if (written["subscriber_mode"] !== true) return written["group"] == null ? { ...written, group: id } : written;
    const reason = "a subscriber stores no position to resume from";
    throw errors.INVALID_CONFIG({ target: "redis_streams", reason }, { hint: "remove subscriber_mode" });
  },
};

/** Counts the undelivered and pending entries of a consumer group, or those that it will start with. */
export async function backlog(context: BacklogContext<Config, Client>): Promise<SourceBacklog | undefined> {
  const { config } = context;
  if (kindOf(config) !== "stream" || !joinsGroup(config)) return undefined;
  const { client } = await context.connect();
  const stream = streamOf(config, context);
  const measure = async (): Promise<SourceBacklog | undefined> => {
    const group = await groupInfo(client, stream, groupOf(config, context));
    if (group) return group.lag === undefined ? undefined : { messages: group.lag + group.pending };
    if (config.start_from != null) return undefined;
    return { messages: readsFromStart(config) ? await client.xlen(stream) : 0 };
  };
  return measure().catch(ignore("NOPERM"));
}

/** Whether the source can start before the end of the stream. */
function hasBacklog({ subscriber_mode, read_from_start, start_from }: Config): boolean {
  return !subscriber_mode || read_from_start === true || start_from != null;
}

async function findRange(context: ConnectorContext<Config, Client>): Promise<Range> {
  const { client, config } = context;
  const stream = streamOf(config, context);
  const isRelative = config.start_from == null ? !readsFromStart(config) : typeof config.start_from === "number";
  const newest = isRelative || context.drain?.endsAtBacklog ? await newestId(client, stream) : START;
  const group = config.subscriber_mode ? undefined : await groupInfo(client, stream, groupOf(config, context));
  const until = config.until == null ? newest : predecessor(config.until);
  if (config.until != null && !context.drain?.endsAtBacklog) {
    throw errors.INVALID_CONFIG(
      { target: context.target, reason: "until requires a drain that ends at the backlog" },
      { hint: "set exit_on_empty: true and drain_end: backlog", copyHint: "omit --follow and --wait" },
    );
  }
  const end = compareIds(until, newest) < 0 ? until : newest;
  return {
    history: new ReadHistory(group?.lastDelivered ?? (await startPosition(client, stream, config, newest))),
    end: context.drain?.endsAtBacklog ? end : undefined,
  };
}

/** Reads without joining a group. The position is an entry id rather than `$`, so that a reconnect skips nothing. */
async function openSubscriber(context: ConnectorContext<Config, Client>): Promise<Poller<Entry>> {
  const { config, log, session, target } = context;
  const stream = streamOf(config, context);
  const range = session.get(RANGE_KEY) ?? (await findRange(context));
  session.set(RANGE_KEY, range);
  const { end, history } = range;
  const readers = await Readers.open(context, 1);
  try {
    // On the connection that reads, so that no failover comes between the two.
    if (await history.rewind(readers.clients[0]!, stream))
      log.warn(
        `${target} has lost entries that were already read, as in a failover; reading again after ${history.position}`,
      );
  } catch (error) {
    await readers.close();
    throw error;
  }

  // A drain of the whole stream ends after an empty read, which must not block.
  const isBounded = end !== undefined || (context.drain !== undefined && hasBacklog(config));
  const block = isBounded ? [] : ["BLOCK", readers.blockMs];
  return {
    intervalMs: isBounded ? DRAIN_POLL_MS : 0,
    async poll(max, signal) {
      if (end !== undefined && compareIds(history.position, end) >= 0) return [];
      readers.interruptOn(signal);
      const args = ["COUNT", readers.count(max), ...block, "STREAMS", stream, history.position];
      const entries = readers.toEntries(await read(readers.clients[0]!, "xread", args));
      if (entries.length > 0) history.advance(entries.at(-1)!);
      if (end === undefined || compareIds(history.position, end) <= 0) return entries;
      return entries.filter(({ id }) => compareIds(id, end) <= 0);
    },
    locate: ({ id }) => `entry ${id} of stream ${stream}`,
    timeOf: ({ id }) => timeOfId(id),
    close: () => readers.close(),
  };
}
