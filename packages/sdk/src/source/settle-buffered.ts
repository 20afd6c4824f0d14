import type { Message, OpenContext } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

/** A route waits this long for a closing source that saves its messages. */
const WRITE_TIMEOUT_MS = 20_000;

/** Settles the messages that a closing source has received and cannot redeliver: as dead letters, or else as counted drops. */
export async function settleBuffered(
  messages: readonly Message[],
  target: string,
  { accounting, deadLetters }: Pick<OpenContext, "accounting" | "deadLetters">,
): Promise<void> {
  if (messages.length === 0) return;

  const reason = `${messages.length} received messages were not delivered, and the source cannot redeliver them`;
  const error = errors.CLOSED({ target, reason });

  let lost = messages;
  if (deadLetters) {
    const letters = messages.map((message) => ({ message, error, attempts: 0, location: undefined }));
    const outcomes = await deadLetters.write("input", letters, AbortSignal.timeout(WRITE_TIMEOUT_MS));
    lost = messages.filter((_, index) => outcomes[index]?.type === "failed");
  }

  accounting.settleBuffered("deadLettered", messages.length - lost.length);
  accounting.settleBuffered("dropped", lost.length);
  if (lost[0]) accounting.drops?.add(lost[0].id, error, lost.length);
}
