import type { Message } from "../message/message.ts";

/**
 * How a received message is settled at its source. A reply is also an ack. `reject` means that the route dropped the
 * message: a source passes that on if its system can keep the message, as a dead-letter exchange does, and otherwise acks.
 */
export type Disposition =
  | { readonly type: "ack" }
  | { readonly type: "nack"; readonly error?: unknown }
  | {
      readonly type: "reject";
      readonly error?: unknown;
      /**
       * Seen only by input middlewares: the message is a request that gets an error reply, so its sender may repeat it. The
       * value becomes the `failure.type` of that reply.
       */
      readonly failedRequest?: "ack" | "nack" | "reject";
    }
  | {
      readonly type: "reply";
      readonly message: Message;
      /**
       * Set for an error reply: how the message would be settled without it. A source may ignore it, or use it to choose a
       * status or to pass on a `reject`. The error is not meant for the requester.
       */
      readonly failure?: { readonly type: "ack" | "nack" | "reject"; readonly error: unknown };
    };

/** Settles a message as processed, so that the source does not deliver it again. */
export const ACK: Disposition = { type: "ack" };
/** Returns a message to its source, which redelivers it if it can. */
export const NACK: Disposition = { type: "nack" };

/** Like `NACK`, with the error that caused it. A listener returns that error to its caller. */
export function nack(error: unknown): Disposition {
  return { type: "nack", error };
}

/** Settles a message that the route has dropped because of `error`. The source does not deliver it again. */
export function reject(error: unknown): Disposition {
  return { type: "reject", error };
}

const DISPOSITION_RANK = { ack: 0, reply: 1, reject: 2, nack: 3 };

/** Settles a message that became several parts: nack outranks reject, reply and ack, in that order. The first wins a tie. */
export function mergeDispositions(first: Disposition, second: Disposition): Disposition {
  return DISPOSITION_RANK[second.type] > DISPOSITION_RANK[first.type] ? second : first;
}

/** Acks a request, and sends `message` to its sender if the source declares `replies`. */
export function reply(message: Message): Disposition {
  return { type: "reply", message };
}

/**
 * What happens to a message that fails permanently and is not dead-lettered.
 * - `drop`: it is logged, counted and settled as `reject`, and the route continues.
 * - `fail`: it stays at the source, and the route stops. A listener returns the error to the caller and continues. An input
 *   that cannot redeliver drops the message.
 */
export type OnError = "drop" | "fail";

/**
 * The result of sending one message. `filtered` and `dead_lettered` mean that a middleware diverted it; the source is
 * acked. A `filtered` outcome with an `error` counts as rejected: the message failed, and `on_error: drop` removed it.
 * The `error` of a dead letter selects the error reply, if the message is a request.
 * `deduplicated` means that the server reported a duplicate and stored nothing.
 */
export type Outcome =
  | { readonly type: "accepted" }
  | { readonly type: "replied"; readonly message: Message }
  | { readonly type: "filtered"; readonly error?: unknown }
  | { readonly type: "deduplicated" }
  | { readonly type: "dead_lettered"; readonly error?: unknown }
  | { readonly type: "failed"; readonly error: unknown };

/** The sink has written the message. */
export const ACCEPTED: Outcome = { type: "accepted" };
/** A middleware has removed the message on purpose. The source is acked. */
export const FILTERED: Outcome = { type: "filtered" };
/** The server has reported a duplicate and stored nothing. The source is acked. */
export const DEDUPLICATED: Outcome = { type: "deduplicated" };
/** A middleware has written the message to a dead-letter endpoint instead. The source is acked. */
export const DEAD_LETTERED: Outcome = { type: "dead_lettered" };

/** The sink has written the message, and received `message` as the reply. */
export function replied(message: Message): Outcome {
  return { type: "replied", message };
}

/** The message was not written. The kind of `error` decides what follows, as if `Publisher.send` had thrown it. */
export function failed(error: unknown): Outcome {
  return { type: "failed", error };
}

/**
 * Maps the results for `batch.select(indices)` back to the original batch of `size` messages.
 * @param part The results of the selection, or `undefined` if all equal `same`.
 * @param fill The result for messages that were not selected.
 */
export function scatter<T>(size: number, indices: Uint32Array, part: readonly T[] | undefined, same: T, fill: T): T[] {
  const all = new Array<T>(size).fill(fill);
  for (let i = 0; i < indices.length; i++) all[indices[i]!] = part ? part[i]! : same;
  return all;
}

/** A disposition, or the name of one that needs no further data. */
export type DispositionLike = Disposition | "ack" | "nack" | "reject";

/**
 * Validates the argument of a `commit` from application code, where a malformed entry would otherwise count as an ack.
 * @throws A `TypeError` unless it is `undefined` or has one valid entry for each of the `count` messages.
 */
export function toDispositions(
  given: readonly DispositionLike[] | undefined,
  count: number,
): readonly Disposition[] | undefined {
  if (given === undefined) return undefined;
  if (!Array.isArray(given)) throw new TypeError("commit expects an array with one disposition per message");
  if (given.length !== count) throw new TypeError(`${given.length} dispositions for ${count} messages`);
  return Array.from(given as readonly (DispositionLike | null | undefined)[], (entry, index) => {
    const disposition = typeof entry === "string" ? { type: entry } : entry;
    const isKnown = disposition?.type === "ack" || disposition?.type === "nack" || disposition?.type === "reject";
    if (isKnown || (disposition?.type === "reply" && disposition.message?.payload instanceof Uint8Array))
      return disposition;
    throw new TypeError(`the disposition at index ${index} is not "ack", "nack", "reject" or reply(message)`);
  });
}

const OUTCOME_TYPES: readonly unknown[] = [
  "accepted",
  "replied",
  "filtered",
  "deduplicated",
  "dead_lettered",
  "failed",
];

/**
 * Validates the result of a `send` for a caller outside a route, which would read a malformed entry as a success.
 * @throws A `TypeError` unless it is `undefined` or has one outcome for each of the `count` messages.
 */
export function assertOutcomes(outcomes: readonly Outcome[] | undefined, count: number): void {
  if (outcomes === undefined) return;
  const entries = Array.isArray(outcomes) ? Array.from(outcomes as readonly (Outcome | null | undefined)[]) : [];
  if (entries.length !== count || !entries.every((entry) => OUTCOME_TYPES.includes(entry?.type)))
    throw new TypeError(`the sink did not return one valid outcome for each of ${count} messages`);
}
