import type { ConnectorContext } from "@mqb/sdk";
import type { ConsumerInfo } from "nats";
import type { NatsClient } from "../client.ts";
import type { NatsConfig } from "../config.ts";
import type { Streams } from "../streams.ts";
import { ALL_SUBJECTS } from "../subjects.ts";
import { filtersOf } from "./consumers.ts";
import { type Stored, StoredMessages } from "./stored.ts";

/**
 * Returns the message at which the previous run may have failed, if another failure would use up the `max_deliver` of its
 * neighbors. It is read from the stream, which counts as no delivery, so the route can try it before it pulls anything.
 */
export async function findTrialMessage(
  context: ConnectorContext<NatsConfig, NatsClient>,
  streams: Streams,
  consumer: ConsumerInfo,
): Promise<Stored | undefined> {
  const { config, ack_floor: floor } = consumer;
  const endsAtFailure = context.stopsAtFailure || (context.drain !== undefined && context.keepsOrder);
  const acksLate = context.acks.deferredAcks !== undefined;
  if (!endsAtFailure || acksLate || (config.max_deliver ?? -1) <= 0 || consumer.num_ack_pending === 0) return undefined;

  // Before the first ack, the floor does not tell where the consumer began.
  const policy: string = config.deliver_policy;
  const isStartKnown = floor.consumer_seq > 0 || policy === "all" || policy === "by_start_sequence";
  const hasOtherReader = consumer.num_waiting > 0;
  if (!isStartKnown || policy === "last_per_subject" || hasOtherReader) return undefined;

  const start = Math.max(floor.stream_seq + 1, config.opt_start_seq ?? 0);
  try {
    const stored = new StoredMessages(context, await streams.manager.streams.info(consumer.stream_name));
    const found = await Promise.all((filtersOf(config) ?? [ALL_SUBJECTS]).map((filter) => stored.next(filter, start)));
    return found.filter((message) => message !== undefined).sort((a, b) => a.seq - b.seq)[0];
  } catch (error) {
    const effect = "each restart counts toward the max_deliver of all of them";
    context.log.warn(`cannot read the oldest unacknowledged message of ${context.target}, so ${effect}`, { error });
    return undefined;
  }
}
