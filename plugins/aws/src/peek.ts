import type { Message as SqsMessage } from "@aws-sdk/client-sqs";
import { type ConnectorContext, errors, type Poller, sessionKey } from "@mqb/sdk";
import { scanErrors } from "@mqb/sdk/tables";
import type { Client, Snapshot } from "./client.ts";
import { type Config, VIA_FILE_HINT } from "./config.ts";

/** The messages that are made visible at a time, in concurrent requests. */
const RELEASE_COUNT = 500;
const PEEKED = sessionKey<number>("peeked messages");

/** What a peek needs of a consuming poller. */
interface Queue extends Pick<Poller<SqsMessage>, "lease"> {
  ack(messages: readonly SqsMessage[]): Promise<void>;
  poll(max: number, signal: AbortSignal): Promise<SqsMessage[]>;
  locate(message: SqsMessage): string;
  backlogEnd(): boolean;
  isDrained(): Promise<boolean>;
  /** Makes messages visible. */
  close(messages: readonly SqsMessage[]): Promise<void>;
}

/**
 * Reads each message once. Messages stay hidden so that the queue delivers the others, and become visible as soon as the last
 * one was read. One that reappears earlier, at its visibility timeout, is skipped. With `selective`, the delivered ones are
 * deleted, and the others become visible at the end.
 * @throws A `config` error if the peek could dead-letter a message, or would be incomplete.
 */
export function openPeek(
  queue: Queue,
  { count }: Snapshot,
  context: ConnectorContext<Config, Client>,
): Poller<SqsMessage> {
  const { client, config, session, target, messageLimit = Infinity } = context;
  const invalid = (reason: string, hint: string, copyHint = hint) =>
    errors.INVALID_CONFIG({ target, reason }, { hint, copyHint });
  const moves = config.selective && !config.peek;
  const tooMany = () =>
    invalid(
      `it has about ${count} messages, and a peek hides at most ${config.peek_limit} (peek_limit)`,
      "raise peek_limit",
      "pass --limit N for some of the messages",
    );
  if (count === undefined)
    throw invalid("a peek is unsafe without knowing the queue's redrive policy", "grant sqs:GetQueueAttributes");
  if (client.maxReceiveCount !== undefined) {
    const reason = `each peek counts as a receive, and its redrive policy dead-letters a message after ${client.maxReceiveCount}`;
    throw invalid(reason, VIA_FILE_HINT);
  }
  if (!context.drain)
    throw invalid(
      "a peek cannot follow a queue, because it would hide every message",
      "set exit_on_empty: true",
      "omit --follow",
    );
  if (Math.min(count, messageLimit) > config.peek_limit) throw tooMany();
  const rows = session.get(PEEKED);
  if (rows && !moves)
    throw scanErrors.INTERRUPTED({ target, rows }, { hint: "the queue keeps its messages; run the peek again" });

  /** The latest receipt handle of each message that was read. */
  const handles = new Map<string | undefined, string | undefined>();
  const deleted = new Set<string | undefined>();
  let isComplete = false;

  async function release(): Promise<void> {
    const hidden = [...handles].flatMap(([id, ReceiptHandle]) => (deleted.has(id) ? [] : [{ ReceiptHandle }]));
    handles.clear();
    while (hidden.length > 0) await queue.close(hidden.splice(0, RELEASE_COUNT));
  }

  return {
    intervalMs: 1,
    async poll(max, signal) {
      if (isComplete) return [];
      const messages = await queue.poll(Math.min(max, config.peek_limit + 1 - handles.size), signal);
      const unseen = messages.filter(({ MessageId, ReceiptHandle }) => {
        const isNew = !handles.has(MessageId);
        handles.set(MessageId, ReceiptHandle);
        return isNew;
      });
      session.set(PEEKED, handles.size);
      if (handles.size > config.peek_limit) throw tooMany();
      isComplete = queue.backlogEnd() || (messages.length === 0 && (await queue.isDrained()));
      if (isComplete && !moves) await release();
      return unseen;
    },
    async ack(messages) {
      if (!moves) return;
      await queue.ack(messages);
      for (const { MessageId } of messages) deleted.add(MessageId);
    },
    reject() {},
    locate: (message) => queue.locate(message),
    ...(moves && queue.lease && { lease: queue.lease }),
    isDrained: () => isComplete,
    close: release,
  };
}
