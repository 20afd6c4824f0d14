// AMQP cannot query the delivery limit of a queue, and the broker does not tell a consumer that it has discarded a message. So
// a failing message is held before it reaches the default limit, and every return that could be the last one is logged.
import { createHash } from "node:crypto";
import type { ConnectorContext } from "@mqb/sdk";
import type { Message as Delivery } from "amqplib";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { hasDeadLetterExchange, QUEUE_TYPE } from "./topology.ts";

type Context = ConnectorContext<Config, Client>;

/** Leaves five returns of RabbitMQ's default limit for restarts and lost connections. */
const MAX_UNPROTECTED_RETURNS = 15;
const LIMIT_NOTE =
  "a quorum queue discards a message at its delivery limit (20 by default) unless it has a dead-letter exchange";

/** How often a message has returned to its queue. Only quorum queues count that. */
export function returnCount({ properties }: Delivery): number {
  return Number(properties.headers?.["x-delivery-count"] ?? 0);
}

/** Names a message in the same way at each delivery, which its delivery tag would not. */
export function locate({ properties, content }: Delivery, queue: string): string {
  if (properties.messageId) return `message ${JSON.stringify(properties.messageId)} of queue ${queue}`;
  const digest = createHash("sha256").update(content).digest("hex").slice(0, 12);
  return `the message of queue ${queue} whose SHA-256 starts with ${digest}`;
}

/**
 * Returns a function that tells whether a failed message may be requeued. Near the default delivery limit, that needs a known
 * dead-letter exchange. The first such message is held while the broker is asked for one.
 */
export function requeueGuard(queue: string, { client, config, log }: Context): (delivery: Delivery) => boolean {
  let isProtected = config.arguments?.["x-dead-letter-exchange"] !== undefined;
  let hasQueried = false;

  async function queryBroker(delivery: Delivery): Promise<void> {
    hasQueried = true;
    isProtected = await hasDeadLetterExchange(client, queue);
    if (isProtected) return;

    const hint =
      "set dead_letter on the route; if a policy gives the queue a dead-letter exchange, name it as x-dead-letter-exchange in the source's arguments";
    log.warn(`${locate(delivery, queue)} is now retried from memory, because ${LIMIT_NOTE}`, { hint });
  }

  return (delivery) => {
    if (isProtected || returnCount(delivery) < MAX_UNPROTECTED_RETURNS) return true;
    if (!hasQueried) void queryBroker(delivery);
    return false;
  };
}

/** Reports a message that is requeued after its own failure. */
export function warnOfRequeue(delivery: Delivery, queue: string, { log }: Context): void {
  const returns = returnCount(delivery);
  // A classic queue has no limit. On a first delivery, the route has just logged the failure.
  if (returns === 0) return;
  log.warn(
    `${locate(delivery, queue)} is requeued after ${returns + 1} deliveries; ${LIMIT_NOTE}. Set dead_letter on the route to keep it`,
  );
}

/** Reports the messages that closing the channel requeues. */
export function warnOfDeliveryLimit(requeued: readonly Delivery[], { log, target, session }: Context): void {
  const earlier = requeued.reduce((most, delivery) => Math.max(most, returnCount(delivery)), 0);
  // A first delivery has no count, so only the type of the queue reveals that it has a limit.
  if (requeued.length === 0 || (earlier === 0 && session.get(QUEUE_TYPE) !== "quorum")) return;
  const deliveries = earlier === 0 ? "their first delivery" : `up to ${earlier + 1} deliveries`;
  log.warn(`${requeued.length} messages return to ${target} after ${deliveries}; ${LIMIT_NOTE}`);
}
