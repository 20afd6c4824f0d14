import { deepEqual, equal, fail, ok } from "node:assert/strict";
import { ACCEPTED, type Delivery, type Message, type MessageBatch, type Outcome } from "@mqb/core/plugin";
import type { InputLab, OutputLab } from "./types.ts";

const NEVER = new AbortController().signal;

/** One `receive` of the middleware. */
export function receive(lab: InputLab, max = 1024): Promise<Delivery> {
  return lab.settled(lab.consumer.receive(max, NEVER));
}

/** Receives until `count` messages have arrived, in any number of batches. */
export async function receiveAll(
  lab: InputLab,
  count: number,
): Promise<{ deliveries: Delivery[]; messages: Message[] }> {
  const deliveries: Delivery[] = [];
  const messages: Message[] = [];
  while (messages.length < count) {
    const delivery = await receive(lab);
    if (delivery.batch.length === 0 && deliveries.length > count + 100) {
      fail(`only ${messages.length} of ${count} messages arrived`);
    }
    deliveries.push(delivery);
    messages.push(...delivery.batch);
  }
  return { deliveries, messages };
}

/** Sends through the middleware and returns one explicit outcome per message. */
export async function send(lab: OutputLab, batch: MessageBatch): Promise<readonly Outcome[]> {
  return outcomesOf(batch, await lab.settled(lab.publisher.send(batch, new AbortController().signal)));
}

export function outcomesOf(batch: MessageBatch, outcomes: readonly Outcome[] | undefined): readonly Outcome[] {
  if (outcomes) equal(outcomes.length, batch.length, "there must be one outcome per message");
  return outcomes ?? Array.from({ length: batch.length }, () => ACCEPTED);
}

/** Asserts that the messages have equal payloads, IDs and metadata. */
export function assertSameMessages(actual: readonly Message[], expected: readonly Message[]): void {
  deepEqual(
    actual.map((message) => message.text()),
    expected.map((message) => message.text()),
  );
  actual.forEach((message, i) => {
    ok(Buffer.compare(message.payload, expected[i]!.payload) === 0, `the payload of message ${i} differs`);
  });
  deepEqual(
    actual.map((message) => message.id),
    expected.map((message) => message.id),
  );
  deepEqual(
    actual.map((message) => [...message.metadata]),
    expected.map((message) => [...message.metadata]),
  );
}
