import {
  ACCEPTED,
  ACK,
  codeOf,
  FILTERED,
  failed,
  kindOf,
  type OpenContext,
  type Outcome,
  type Publisher,
  type Accounting,
  type Delivery,
  type Disposition,
  type MessageBatch,
  mergeDispositions,
  NACK,
  type OnError,
} from "@mqb/core/plugin";
import { errors } from "./errors.ts";

/** A received message that a middleware cannot process. */
export interface InvalidMessage {
  /** Its index in the received batch. */
  readonly index: number;
  readonly error: unknown;
  /** The middleware's own `on_error`. Default: the route's policy. On an output, `fail` must also be set on `error`. */
  readonly onError?: OnError | undefined;
}

/** The result of a middleware for one received batch. */
export interface MappedBatch {
  /** The messages that continue. */
  readonly batch: MessageBatch;
  /**
   * For each of them, the index of the received message that it came from, ascending. An index repeats if a message was
   * split. `undefined` if the batch corresponds to the received one, message for message.
   */
  readonly origins: Uint32Array | undefined;
  /** In ascending order. A message that is neither here nor in `origins` counts as filtered. */
  readonly invalid?: readonly InvalidMessage[] | undefined;
  /** On an input: a message that must stay at the source whatever the policy, such as one that a missing key may have failed. */
  readonly blocked?: { readonly index: number; readonly error: unknown } | undefined;
}

/**
 * Settles and counts the messages that an input middleware removes, and applies `on_error` to the invalid ones.
 *
 * If a message stops the route, the messages before it are still delivered. It is nacked together with the rest of its
 * batch, and `throwIfStopped` throws from then on.
 *
 * @example
 * async receive(max, signal) {
 *   mapper.throwIfStopped();
 *   const delivery = await inner.receive(max, signal);
 *   return mapper.map(delivery, process(delivery.batch));
 * }
 */
export class DeliveryMapper {
  private readonly accounting: Accounting;
  private stop: MappedBatch["blocked"];

  constructor(accounting: Accounting) {
    this.accounting = accounting;
  }

  /** Call it before each `receive` of the wrapped consumer. */
  throwIfStopped(): void {
    if (this.stop) throw this.stop.error;
  }

  /**
   * Returns the delivery for the route. Its `commit` settles every received message.
   * @throws If the first received message stops the route.
   */
  map(delivery: Delivery, mapped: MappedBatch): Delivery {
    if (!mapped.origins) return { batch: mapped.batch, commit: (dispositions) => delivery.commit(dispositions) };
    const { length } = delivery.batch;
    const removed = this.rejectInvalid(delivery.batch, mapped);
    const end = this.stop?.index ?? length;
    if (end === 0) this.throwIfStopped();
    const { batch, origins } = partsBefore(end, mapped.batch, mapped.origins);
    const continuing = countDistinct(origins);
    this.accounting.settle("filtered", end - continuing - removed.size);
    this.accounting.receive(origins.length - continuing);
    return {
      batch,
      commit(dispositions) {
        if (!dispositions?.length && removed.size === 0 && end === length) return delivery.commit();
        const merged = new Array<Disposition>(length).fill(ACK).fill(NACK, end);
        for (const [index, disposition] of removed) merged[index] = disposition;
        for (const [part, disposition] of dispositions?.entries() ?? []) {
          const index = origins[part]!;
          merged[index] = mergeDispositions(merged[index]!, disposition);
        }
        return delivery.commit(merged);
      },
    };
  }

  /** Returns the dispositions of the invalid messages that precede the one that stops the route, if any. */
  private rejectInvalid(received: MessageBatch, { invalid = [], blocked }: MappedBatch): Map<number, Disposition> {
    const removed = new Map<number, Disposition>();
    this.stop = blocked;
    for (const { index, error, onError } of invalid) {
      if (blocked && index >= blocked.index) break;
      try {
        const location = received.locate?.(index);
        removed.set(index, this.accounting.reject(1, received.id(index), error, { onError, location }));
      } catch (failure) {
        this.stop = { index, error: failure };
        break;
      }
    }
    return removed;
  }
}

/**
 * Sends the result of an output middleware, and returns one outcome for each of the `length` messages that it received. An
 * invalid message fails, so that a `dlq` can take it. If it stops the route instead, the messages after it are not sent.
 */
export async function sendMapped(
  inner: Publisher,
  length: number,
  mapped: MappedBatch,
  context: Pick<OpenContext, "accounting" | "failsToRoute" | "path">,
  signal: AbortSignal,
): Promise<readonly Outcome[] | undefined> {
  if (!mapped.origins) return await inner.send(mapped.batch, signal);
  const { invalid = [] } = mapped;
  const stops = ({ onError }: InvalidMessage): boolean => context.accounting.policy.action(onError) === "stop";
  const stop = context.failsToRoute ? invalid.find(stops) : undefined;
  const merged = new Array<Outcome>(length).fill(FILTERED);
  for (const { index, error, onError } of invalid)
    merged[index] = onError === "drop" ? { type: "filtered", error } : failed(error);
  if (stop) merged.fill(failed(errors.NOT_ATTEMPTED({ target: context.path })), stop.index + 1);
  const { batch, origins } = partsBefore(stop?.index ?? length, mapped.batch, mapped.origins);
  let outcomes: readonly Outcome[] | undefined;
  try {
    if (batch.length > 0) outcomes = await inner.send(batch, signal);
  } catch (error) {
    outcomes = new Array<Outcome>(batch.length).fill(failed(error));
  }
  for (let part = 0; part < origins.length; part++) {
    const index = origins[part]!;
    const outcome = outcomes ? outcomes[part]! : ACCEPTED;
    if (merged[index] === FILTERED || precedence(outcome) > precedence(merged[index]!)) merged[index] = outcome;
  }
  return merged;
}

const PRECEDENCE = { filtered: 0, deduplicated: 1, accepted: 2, replied: 3, dead_lettered: 4 };

/** Ranks the outcomes of a message's parts. A transient failure outranks a permanent one, because it must be retried. */
function precedence(outcome: Outcome): number {
  if (outcome.type !== "failed") return PRECEDENCE[outcome.type];
  if (codeOf(outcome.error) === errors.NOT_ATTEMPTED.code) return 5;
  return kindOf(outcome.error, "retryable") === "permanent" ? 6 : 7;
}

/** Returns the parts of the received messages below the index `end`. */
function partsBefore(end: number, batch: MessageBatch, origins: Uint32Array) {
  if (origins.length === 0 || origins.at(-1)! < end) return { batch, origins };
  const before = origins.filter((index) => index < end);
  return { batch: batch.select(before.map((_, part) => part)), origins: before };
}

function countDistinct(ascending: Uint32Array): number {
  let count = Math.min(1, ascending.length);
  for (let i = 1; i < ascending.length; i++) count += Number(ascending[i] !== ascending[i - 1]);
  return count;
}
