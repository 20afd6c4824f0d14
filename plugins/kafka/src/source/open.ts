import { startOf } from "./start-offsets.ts";
import { type Consumer, errors, onAbort, type OpenContext, sessionKey } from "@mqb/sdk";
import { stageConsumer } from "@mqb/sdk/unstable";
import { createClient } from "../client/open.ts";
import { type KafkaConfig, newestCount, topicsOf } from "../config.ts";
import { consumerOptions } from "../options/consumer.ts";
import { SOURCE_LINK } from "../source-link.ts";
import { KafkaConsumer } from "./consumer.ts";
import type { ConsumerSettings } from "./generations.ts";
import { keyedChanges } from "./keyed-changes.ts";
import { generateGroup, StoredGroup, storesGroup } from "./stored-group.ts";

const DRAIN_JOIN_MS = 30_000;
/** A unique group id that is stable across reconnects. */
const SUBSCRIBER_GROUP = sessionKey<string>("kafka subscriber group");

/** Connects and starts to join the group. */
export async function openConsumer(config: KafkaConfig, context: OpenContext): Promise<Consumer> {
  if (config.until != null && !context.drain) {
    const reason = "a source with `until` cannot follow its topic";
    throw errors.INVALID_CONFIG(
      { target: "kafka", reason },
      { hint: "set exit_on_empty: true", copyHint: "omit --follow" },
    );
  }
  const { options } = consumerOptions(config.consumer_options);
  const hasGroup = config.group_id != null;
  const keyFields = config.key_field?.split(",").map((name) => name.trim());
  const newest = newestCount(config);
  const isRunningRoute = context.routeInput !== undefined && !context.readOnly;
  const storedGroup = isRunningRoute && storesGroup(config, context) ? await StoredGroup.of(context) : undefined;
  const settings: ConsumerSettings = {
    topics: topicsOf(config, context.route),
    groupId: config.group_id ?? storedGroup?.id ?? context.session.ensure(SUBSCRIBER_GROUP, generateGroup),
    storedGroup,
    isSubscriber: !hasGroup || config.peek === true,
    startsAtGroupOffsets: hasGroup || storedGroup !== undefined,
    isReadOnly: context.readOnly === true || config.peek === true,
    newest,
    until: config.until ?? undefined,
    partition: typeof config.partition === "number" ? config.partition : undefined,
    addsSourceMetadata:
      config.source_metadata === true ||
      keyFields !== undefined ||
      context.positions ||
      SOURCE_LINK.of(context).needsPositions === true,
    exposesPositions: config.source_metadata === true,
    start: startOf(config, options, context.drain !== undefined),
    options,
    drainJoinMs: drainJoinMs(options.sessionTimeoutMs),
  };
  const client = await createClient(config, options, context);
  const consumer = new KafkaConsumer(client, settings, context);
  const removeListener = onAbort(context.signal, () => client.close());
  try {
    await consumer.open(context.signal);
    return keyFields ? stageConsumer(consumer, keyedChanges(keyFields), context) : consumer;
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
