import type { Message, OpenContext } from "@mqb/sdk";
import { settleBuffered } from "@mqb/sdk/unstable";
import type { BatchSource } from "./queue.ts";
import { type Topic, topicTarget } from "./topic.ts";

/**
 * When the bridge stops, saves the messages that are left in a topic as dead letters of the route that has read it last. Their
 * senders were acknowledged, so this is the only copy. It waits for the bridge, because a route that restarts reads on.
 */
export function saveUnreadAtStop(topic: Topic, source: BatchSource, context: OpenContext): void {
  const { atBridgeStop, deadLetters, route } = context;
  if (!deadLetters) return;

  // The readers of a queue share its messages, but each subscriber has its own.
  const key = `unread of memory topic ${topic.name} ${source.exclusive ? "" : route}`;
  const reader = context.local(key, () => {
    const latest = { source, context };
    atBridgeStop?.add(() => settleBuffered(takeAll(topic, latest.source), topicTarget(topic), latest.context));
    return latest;
  });
  Object.assign(reader, { source, context });
}

/** Omits requests, because their senders get a timeout. */
function takeAll(topic: Topic, source: BatchSource): Message[] {
  const messages: Message[] = [];
  for (let slot = source.take(Infinity); slot; slot = source.take(Infinity)) {
    for (const message of slot.batch) if (!topic.replies.requests.has(message.metadata)) messages.push(message);
  }
  return messages;
}
