import { type Consumer, freshId, type OpenContext, onAbort, sessionKey } from "@mqb/sdk";
import { createClient } from "../client/open.ts";
import { type KafkaConfig, topicsOf } from "../config.ts";
import { consumerOptions } from "../options/consumer.ts";
import { KafkaConsumer } from "./consumer.ts";
import type { ConsumerSettings } from "./generations.ts";

const DRAIN_JOIN_MS = 30_000;
/** A unique group id that is stable across reconnects. */
const SUBSCRIBER_GROUP = sessionKey<string>("kafka subscriber group");

/** Connects and starts to join the group. */
export async function openConsumer(config: KafkaConfig, context: OpenContext): Promise<Consumer> {
  const { options } = consumerOptions(config.consumer_options);
  const isSubscriber = config.group_id == null;
  const settings: ConsumerSettings = {
    topics: topicsOf(config, context.route),
    groupId: config.group_id ?? context.session.ensure(SUBSCRIBER_GROUP, () => `event-sub-${freshId()}`),
    isSubscriber,
    isReadOnly: context.readOnly === true,
    addsSourceMetadata: config.source_metadata === true || context.positions,
    exposesPositions: config.source_metadata === true,
    start: config.start_from ?? options.reset ?? (isSubscriber && !context.draining ? "latest" : "earliest"),
    options,
    drainJoinMs: drainJoinMs(options.sessionTimeoutMs),
  };
  const client = await createClient(config, options, context);
  const consumer = new KafkaConsumer(client, settings, context);
  const removeListener = onAbort(context.signal, () => client.close());
  try {
    await consumer.open(context.signal);
    return consumer;
  } catch (error) {
    await consumer.close();
    throw error;
  } finally {
    removeListener();
  }
}

function drainJoinMs(sessionTimeoutMs: number): number {
  // After a crash the group waits for the old member's session to expire.
  const fallback = sessionTimeoutMs + DRAIN_JOIN_MS;
  const configured = Number(process.env["MQ_BRIDGE_DRAIN_JOIN_TIMEOUT_MS"] || fallback);
  return Number.isFinite(configured) && configured >= 0 ? configured : fallback;
}
