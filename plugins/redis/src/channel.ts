import {
  ACCEPTED,
  asBuffer,
  batchSink,
  Destination,
  failed,
  Message,
  OmittedMetadata,
  pushSource,
  requireSubscriber,
  sessionKey,
} from "@mqb/sdk";
import type { Cluster, Redis } from "ioredis";
import { CommandWriter } from "./command-writer.ts";
import type { Config } from "./config.ts";
import { type Client, isCluster } from "./connection.ts";
import { isError } from "./errors.ts";

interface Publication {
  readonly channel: string;
  readonly payload: Buffer;
}

/** For each publication, the number of its receivers or its error. */
type Results = readonly unknown[];

const CHANNEL = "mqb.src.redis_channel";
const WARNED = sessionKey("redis channel without subscribers");
const WARNED_UNCERTAIN = sessionKey("redis subscribers unknown");
const COUNTED = sessionKey("redis subscribers counted");

/** Subscribes to a Pub/Sub channel, or to a pattern of channels. */
export const channelSource = pushSource<Config, Client, Publication>({
  capabilities: () => ({
    redelivery: "none",
    orderedCommit: false,
    order: "kept",
    advances: false,
    originKeys: [CHANNEL],
  }),
  readOnly: true,
  toMessage: ({ channel, payload }) => new Message(payload, { [CHANNEL]: channel }),
  async subscribe({ client: connection, config }, inbox) {
    // A subscriber is connected to one node, also in a cluster.
    const client = connection as Redis;
    const name = config.channel!;
    const isPattern = /[*?[]/.test(name);
    const push = (channel: Buffer, payload: Buffer): void => inbox.push({ channel: channel.toString(), payload });
    client.on("messageBuffer", push);
    client.on("pmessageBuffer", (_pattern: Buffer, channel: Buffer, payload: Buffer) => push(channel, payload));
    const stopReceiving = (): Promise<unknown> => (isPattern ? client.punsubscribe() : client.unsubscribe());
    await (isPattern ? client.psubscribe(name) : client.subscribe(name));
    return {
      locate: ({ channel }) => `a message of channel ${channel}`,
      // Redis then buffers the messages, and disconnects at its client-output-buffer-limit.
      flow: { pause: () => void client.stream.pause(), resume: () => void client.stream.resume() },
      stopReceiving,
      // Fetches the messages that Redis has buffered during a pause, so that they become dead letters too.
      async close() {
        if (!client.stream.isPaused()) return;
        client.stream.resume();
        await stopReceiving();
      },
    };
  },
});

/** Publishes each payload to a channel. */
export const channelSink = batchSink<Config, Client, Publication>({
  capabilities: () => ({ confirms: false, unsafeBufferReuse: true }),
  async open(context) {
    const { client, config, log, session, target } = context;
    const channels = new Destination(config.channel!, context, (name) => (name === "" ? "it is empty" : undefined));
    const unreceived = requireSubscriber(context, channels.constant === undefined);
    const omitted = new OmittedMetadata(context);
    // A cluster keeps the order of the messages that one node publishes.
    const node = isCluster(client) ? client.nodes("master")[0]! : (client as Redis);
    const commands = await CommandWriter.load();

    /** PUBLISH counts only the subscribers of its own node. */
    async function countInCluster(
      cluster: Cluster,
      results: Results,
      records: readonly Publication[],
    ): Promise<Results> {
      const names = [...new Set(records.filter((_, i) => results[i] === 0).map(({ channel }) => channel))];
      if (names.length === 0) return results;
      // If no subscriber is required, the count serves only for one warning.
      if (!unreceived && !session.first(COUNTED)) return results.map((result) => result || 1);

      const counts = await countSubscribers(cluster, node, names);
      if (counts.isUncertain && unreceived && session.first(WARNED_UNCERTAIN))
        log.warn(
          `require_subscriber cannot be verified for ${target}: another node has pattern subscribers, is down, or denies PUBSUB`,
        );
      const isHeard = (i: number) => counts.isUncertain || counts.subscribed.has(records[i]!.channel);
      return results.map((result, i) => (result === 0 && isHeard(i) ? 1 : result));
    }

    return {
      toRecord(batch, index) {
        omitted.reportAll(batch.metadata(index), "a channel carries only payloads");
        return { channel: channels.resolve(batch, index), payload: asBuffer(batch.payload(index)) };
      },
      async write(records) {
        const pipeline = commands.pipeline(node, "publish");
        for (const { channel, payload } of records) pipeline.add(["publish", channel, payload]);
        let results: Results = await pipeline.end();
        if (isCluster(client)) results = await countInCluster(client, results, records);
        if (!unreceived && results.includes(0) && session.first(WARNED))
          log.warn(`${target} has no subscribers; Redis discards such messages`);
        return results.map((result) => {
          if (isError(result)) return failed(result);
          return result === 0 && unreceived ? unreceived : ACCEPTED;
        });
      },
    };
  },
});

/** Finds the channels that have a subscriber on a node other than `publisher`. Redis does not list subscribed patterns. */
async function countSubscribers(cluster: Cluster, publisher: Client, channels: readonly string[]) {
  const subscribed = new Set<string>();
  const inspect = async (node: Redis): Promise<boolean> => {
    const counts = await node.pubsub("NUMSUB", ...channels);
    for (const [i, channel] of channels.entries()) if (counts[2 * i + 1] !== 0) subscribed.add(channel);
    return (await node.call("pubsub", "NUMPAT")) !== 0;
  };
  const others = cluster.nodes().filter((node) => node !== publisher);
  const mayMatch = await Promise.all(others.map((node) => inspect(node).catch(() => true)));
  return { subscribed, isUncertain: mayMatch.includes(true) && subscribed.size < channels.length };
}
