import { sleep } from "../contract/abort.ts";
import type { Clock } from "../contract/clock.ts";
import type { EndpointConfig, UriConfig } from "../contract/config-types.ts";
import { ACCEPTED, DEAD_LETTERED, failed, type Outcome } from "../contract/disposition.ts";
import type { Publisher } from "../contract/endpoint.ts";
import type { MaybePromise } from "../contract/maybe-promise.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, describeError, kindOf } from "../errors/mqb-error.ts";
import { batchOf, inheritPositions, type MessageBatch } from "../message/batch.ts";
import { Message } from "../message/message.ts";
import { inheritOrigin } from "../message/origin.ts";
import { createBackoff } from "./backoff.ts";
import { Yielder } from "./yielder.ts";

/**
 * Application code between input and output. Called sequentially within a batch; batches run in parallel up to the
 * route's `concurrency`. Retries on the output do not call it again.
 * @returns The message to publish, or nothing to ack without publishing. A new message inherits the source position,
 *   `mqb.id` and the change event (see `inheritOrigin`).
 * @throws To fail this message only. An error without a kind is `retryable`. See `HandlerErrorPolicy`.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: an async handler without a return has a promise of void
export type Handler = (message: Message) => MaybePromise<Message | undefined | null | void>;

/** The result of applying a handler to a batch. */
export interface Handled {
  readonly publish: MessageBatch;
  /** Maps the outcomes of `publish` to the received batch. Messages acked without publishing count as accepted. */
  outcomes(sent: readonly Outcome[] | undefined): Outcome[];
}

/** What a route does when its handler throws. The output's `retry` and `dlq` middlewares do not cover the handler. */
export interface HandlerErrorPolicy {
  /** Calls per message, including the first. A permanent error is not retried. Default: 3. */
  readonly maxAttempts?: number;
  /** Delay before the first retry in milliseconds. It doubles with each attempt, up to 10 seconds. Default: 100. */
  readonly backoffMs?: number;
  /**
   * The output endpoint that receives the original message after the last attempt, with the cause in the metadata
   * `mq_bridge.dlq.error`. If that write fails, the message is nacked. A `connection` error is never dead-lettered.
   */
  readonly deadLetter: EndpointConfig<"output"> | UriConfig;
}

/** A policy whose dead-letter endpoint is open. */
type OpenPolicy = Omit<HandlerErrorPolicy, "deadLetter"> & { readonly publisher: Publisher };

/** Applies a handler and its error policy to batches. */
export class HandlerRunner {
  private readonly handler: Handler;
  private readonly route: string;
  private readonly clock: Clock;
  private readonly policy: OpenPolicy | undefined;
  private readonly originKeys: readonly string[] | undefined;
  private readonly yielder = new Yielder();
  /** Serializes dead-letter writes, because the endpoint may not support concurrent sends. */
  private lastWrite: Promise<unknown> = Promise.resolve();

  constructor(
    handler: Handler,
    route: string,
    clock: Clock,
    policy: OpenPolicy | undefined,
    originKeys: readonly string[] | undefined,
  ) {
    this.handler = handler;
    this.route = route;
    this.clock = clock;
    this.policy = policy;
    this.originKeys = originKeys;
  }

  /** Never rejects: a failure becomes the outcome of its message. */
  async run(batch: MessageBatch, signal: AbortSignal): Promise<Handled> {
    const { handler, route, policy } = this;
    const publish: Message[] = [];
    const positions: number[] = [];
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    for (let index = 0; index < batch.length; index++) {
      try {
        const message = batch.at(index);
        const returned = policy ? this.callWithRetries(message, policy, signal) : handler(message);
        const result = isThenable(returned) ? await returned : returned;
        if (result !== undefined && result !== null) {
          if (!isMessage(result)) throw coreErrors.HANDLER_RESULT({ route, what: typeof result });
          publish.push(inheritOrigin(result, message, this.originKeys));
          positions.push(index);
        }
      } catch (thrown) {
        const error = asFailure(thrown, batch, index, route);
        const kind = kindOf(error, "retryable");
        if (policy && !signal.aborted && (kind === "retryable" || kind === "permanent")) {
          const write = this.lastWrite.then(() => this.deadLetter(batch, index, error, signal));
          this.lastWrite = write;
          outcomes[index] = await write;
        } else outcomes[index] = failed(error);
      }
      const pause = this.yielder.yieldIfDue();
      if (pause) await pause;
    }
    const merge = (sent: readonly Outcome[] = []): Outcome[] => {
      for (let i = 0; i < sent.length; i++) outcomes[positions[i]!] = sent[i]!;
      return outcomes;
    };
    return { publish: inheritPositions(batchOf(publish), batch, positions), outcomes: merge };
  }

  private async callWithRetries(
    message: Message,
    { maxAttempts = 3, backoffMs = 100 }: OpenPolicy,
    signal: AbortSignal,
  ) {
    const backoff = createBackoff(backoffMs);
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.handler(message);
      } catch (error) {
        const retry = attempt < maxAttempts && kindOf(error, "retryable") === "retryable";
        if (!retry || !(await sleep(this.clock, backoff.next(), signal))) throw error;
      }
    }
  }

  private async deadLetter(batch: MessageBatch, index: number, error: unknown, signal: AbortSignal): Promise<Outcome> {
    try {
      const letter = batch.at(index).with({ metadata: { "mq_bridge.dlq.error": describeError(error) } });
      const [outcome] = (await this.policy!.publisher.send(batchOf([letter]), signal)) ?? [];
      if (outcome?.type === "failed") throw outcome.error;
      return DEAD_LETTERED;
    } catch (cause) {
      return failed(coreErrors.DEAD_LETTER_FAILED({ route: this.route }, { cause }));
    }
  }
}

function asFailure(thrown: unknown, batch: MessageBatch, index: number, route: string): unknown {
  try {
    const cause = asError(thrown);
    // The wrapper must not hide the kind that the handler's own error has.
    if (kindOf(thrown, "retryable") !== "retryable") return cause;
    return coreErrors.HANDLER_FAILED({ route, id: batch.id(index) }, { cause });
  } catch (unreadable) {
    return unreadable;
  }
}

function isThenable(value: unknown): value is Promise<Message | undefined | null> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === "function";
}

/** Also true for a message of another copy of core. */
function isMessage(value: object): value is Message {
  if (value instanceof Message) return true;
  const { payload, id, metadata } = value as Partial<Message>;
  return payload instanceof Uint8Array && typeof id === "string" && metadata instanceof Map;
}
