import {
  ACCEPTED,
  asBuffer,
  batchSink,
  Destination,
  errors,
  failed,
  Message,
  OmittedMetadata,
  pushSource,
  sessionKey,
} from "@mqb/sdk";
import type { Redis } from "ioredis";
import type { Config } from "./config.ts";

interface Publication {
  readonly channel: string;
  readonly payload: Buffer;
}

const CHANNEL = "mqb.src.redis_channel";
const WARNED = sessionKey("redis channel without subscribers");

/** Subscribes to a Pub/Sub channel, or to a pattern of channels. */
export const channelSource = pushSource<Config, Redis, Publication>({
  capabilities: () => ({
    redelivery: "none",
    orderedCommit: false,
    order: "kept",
    advances: false,
    originKeys: [CHANNEL],
  }),
  readOnly: true,
  toMessage: ({ channel, payload }) => new Message(payload, { [CHANNEL]: channel }),
  async subscribe({ client, config }, inbox) {
    const name = config.channel!;
    const isPattern = /[*?[]/.test(name);
    const push = (channel: Buffer, payload: Buffer): void => inbox.push({ channel: channel.toString(), payload });
    client.on("messageBuffer", push);
    client.on("pmessageBuffer", (_pattern: Buffer, channel: Buffer, payload: Buffer) => push(channel, payload));
    await (isPattern ? client.psubscribe(name) : client.subscribe(name));
    return {
      locate: ({ channel }) => `a message of channel ${channel}`,
      // Redis then buffers the messages, and disconnects at its client-output-buffer-limit.
      flow: { pause: () => void client.stream.pause(), resume: () => void client.stream.resume() },
      stopReceiving: () => (isPattern ? client.punsubscribe() : client.unsubscribe()),
    };
  },
});

/** Publishes each payload to a channel. */
export const channelSink = batchSink<Config, Redis, Publication>({
  capabilities: () => ({ confirms: false }),
  open(context) {
    const { client, config, log, session, target } = context;
    const channels = new Destination(config.channel!, context, (name) => (name === "" ? "it is empty" : undefined));
    const omitted = new OmittedMetadata(context);
    return {
      toRecord(batch, index) {
        omitted.reportAll(batch.metadata(index), "a channel carries only payloads");
        return { channel: channels.resolve(batch, index), payload: asBuffer(batch.payload(index)) };
      },
      async write(records) {
        const pipeline = client.pipeline();
        for (const { channel, payload } of records) pipeline.publish(channel, payload);
        const results = (await pipeline.exec())!;
        const isRequired = config.require_subscriber;
        if (!isRequired && results.some(([, receivers]) => receivers === 0) && session.first(WARNED))
          log.warn(`${target} has no subscribers; Redis discards such messages`);
        return results.map(([error, receivers]) => {
          if (error) return failed(error);
          if (receivers !== 0 || !isRequired) return ACCEPTED;
          const hint = "start a subscriber first, or set require_subscriber=false to discard such messages";
          return failed(errors.REJECTED({ target, reason: "the channel has no subscribers" }, { hint }));
        });
      },
    };
  },
});
