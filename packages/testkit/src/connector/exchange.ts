import type { Message, Outcome } from "@mqb/core/plugin";
import { eventually } from "../wait.ts";
import type { ConnectorLab } from "./lab.ts";

export interface Exchange {
  /** One per message sent. */
  readonly outcomes: readonly Outcome[];
  /** The received messages: at least as many as the sink accepted. */
  readonly received: readonly Message[];
}

/** Sends messages through the sink and receives the accepted ones. An ephemeral source reads concurrently. */
export async function exchange(lab: ConnectorLab, sent: readonly Message[]): Promise<Exchange> {
  const { ephemeral } = lab.tested.fixture;
  if (!ephemeral || lab.target.read) {
    const outcomes = await sendAndFlush(lab, sent);
    const accepted = countAccepted(outcomes);
    return { outcomes, received: accepted > 0 ? await lab.readWritten(accepted) : [] };
  }
  const reader = lab.reader();
  await reader.open();
  const received: Message[] = [];
  const stop = new AbortController();
  const reading = reader.readInto(received, stop.signal);
  try {
    const outcomes = await sendAndFlush(lab, sent);
    await eventually(() => received.length >= countAccepted(outcomes), "the messages to arrive", lab.waitTimeoutMs);
    return { outcomes, received };
  } finally {
    stop.abort();
    await lab.withTimeout(reading, "the end of an aborted receive");
    await reader.close();
  }
}

async function sendAndFlush(lab: ConnectorLab, sent: readonly Message[]): Promise<readonly Outcome[]> {
  const publisher = await lab.publisher();
  const outcomes = await lab.send(publisher, sent);
  await publisher.flush?.();
  await lab.withTimeout(publisher.close(), "closing the sink");
  return outcomes;
}

function countAccepted(outcomes: readonly Outcome[]): number {
  return outcomes.filter((outcome) => outcome.type === "accepted" || outcome.type === "replied").length;
}

/** Runs `write` and asserts that all of `expected` reached the target. Returns what arrived, including duplicates. */
export async function receiveDuring(
  lab: ConnectorLab,
  expected: readonly Message[],
  write: () => Promise<void>,
): Promise<readonly Message[]> {
  let received: Message[] = [];
  const complete = (): boolean => lab.missing(expected, received).length === 0;
  const what = "the intact arrival of every accepted message";
  if (lab.target.read) {
    await write();
    const read = async (): Promise<boolean> => {
      received = [...(await lab.readWritten(expected.length))];
      return complete();
    };
    await eventually(read, what, lab.waitTimeoutMs);
    return received;
  }
  const { ephemeral } = lab.tested.fixture;
  if (!ephemeral) await write();
  const reader = lab.reader();
  await reader.open();
  const stop = new AbortController();
  const reading = reader.readInto(received, stop.signal);
  // A failure is rethrown below.
  reading.catch(() => {});
  try {
    if (ephemeral) await write();
    await eventually(complete, what, lab.waitTimeoutMs);
    return received;
  } finally {
    stop.abort();
    await lab.withTimeout(reading, "the end of an aborted receive");
  }
}
