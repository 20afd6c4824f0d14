import type { Message } from "../message/message.ts";
import type { Ticket } from "../message/position.ts";
import type { Disposition, OnError, Outcome } from "./disposition.ts";

/** A part of a route in which a message can fail. `input` and `output` include their middlewares. */
export type RouteStep = "input" | "handler" | "output";

/** A message that has failed for the last time. */
export interface FailedMessage {
  /** As the failing step received it. */
  readonly message: Message;
  readonly error: unknown;
  /** 0 for a message of a closing source, which no step has seen. */
  readonly attempts: number;
  /** From `MessageBatch.locate`. */
  readonly location: string | undefined;
}

/** How far a message has come in its route. A replay of its dead letter continues from there. */
export interface Progress {
  /** The ids of the steps that it has passed, in order. */
  readonly passed: readonly string[];
  /** The route has a handler, which the message has not passed. */
  readonly awaitsHandler: boolean;
}

/** The route's open `dead_letter` endpoint, or else its letter file. */
export interface DeadLetters {
  /**
   * Writes one letter per message. Calls may overlap. Never rejects.
   * @param at Where the messages have failed: `handler`, `output` or a config path. A component's context passes its own path.
   * @returns For each message `dead_lettered` once its letter is durable, or else a failure.
   */
  write(
    step: RouteStep,
    failures: readonly FailedMessage[],
    signal: AbortSignal,
    at?: string,
  ): Promise<readonly Outcome[]>;
}

/** The part of a `DeliveryPolicy` that verdicts depend on. */
export interface FailurePolicy {
  /** What becomes of a nacked message: the source delivers it again, a listener returns the error to its caller, or neither. */
  readonly afterNack: "redelivered" | "returned" | "lost";
  /** The source may not keep a nacked message beyond the end of the route, like a pipe or a live subscription. */
  readonly losesAtStop: boolean;
  /** Transient failures and outages are retried in memory. Otherwise the first one goes back to the source. */
  readonly retries: boolean;
  /** The route's `max_attempts`. */
  readonly maxAttempts: number;
  /** The delays of the route's `retry`, which replace the backoff of transient failures. The last one repeats. */
  readonly retryDelaysMs?: readonly number[];
  readonly hasDeadLetter: boolean;
  /** The route has no `dead_letter`, and saves a message that it would lose in a file in its folder. */
  readonly hasLetterFile: boolean;
  /** At open: the source discards a message after some deliveries, which each stop at that message would use up. */
  readonly limitsDeliveries: boolean;
  /** At open: how a message is given back after `maxAttempts`, if the route has no `dead_letter`. */
  readonly afterLastAttempt: "nack" | "retry" | "drop";
  /** The route's `on_error`. `tolerate` is a `drop` that the configuration asks for, so it saves nothing and does not fail a drain. */
  readonly onInvalid: "fail" | "drop" | "tolerate";
  /** At open: the route is a drain, so it fails where another one would keep retrying. */
  readonly givesUp: boolean;
}

/** What becomes of a failed message, and of its route. */
export interface Verdict {
  /**
   * - `retry`: try it again.
   * - `postpone`: acknowledge it. Its `Ticket` has it stored first, and tried again later.
   * - `dead_letter`: write it to the route's `dead_letter`.
   * - `reject`: discard it as invalid. A broker may move it to its own dead-letter queue.
   * - `return`: give the error to the caller who waits for it.
   * - `nack`: give it back to the source.
   * - `drop`: like `nack`, but the source cannot redeliver it, so it counts as dropped.
   */
  readonly message: "retry" | "postpone" | "dead_letter" | "reject" | "return" | "nack" | "drop";
  readonly route: "continue" | "reconnect" | "fail" | "end";
  /** Milliseconds to wait before a `retry` or a `nack`. Default: 0. */
  readonly delayMs?: number;
  /** With `reject` and `return`: the message is a request, whose sender gets an error reply. */
  readonly sendsErrorReply?: boolean | undefined;
  /** The message would be lost, so write it to the route's letter file first. It then counts as a dead letter. */
  readonly isSaved?: boolean;
  /** The configuration asks to drop such messages, so this one does not make a drain exit with 1. */
  readonly isTolerated?: boolean;
}

/** What a verdict depends on, in addition to the error. */
export interface FailureCircumstances {
  /** Other messages have failed with the same error, so this one may not be the cause. It uses no attempt. */
  readonly isShared?: boolean;
  /** The `on_error` of the component in which the message has failed. Default: the route's. */
  readonly onError?: OnError | undefined;
  /** The message is a request for which `Requests.isFinal` holds. */
  readonly hasRequester?: boolean;
  /** The message was injected, and its sender waits for the first result. */
  readonly hasCaller?: boolean;
}

/** A message from its first failure until it is settled. The route's log and health report it meanwhile. */
export interface FailingMessage {
  /** All of its failures. */
  readonly failures: number;
  /** Those that count toward `max_attempts`. */
  readonly attempts: number;
  /** Counts a failure and decides what follows. */
  failed(error: unknown, circumstances?: FailureCircumstances): Verdict;
  /** Reports a failure that the caller retries by its own rules, as the `retry` middleware does. */
  retrying(error: unknown): void;
  /** Call it when the message has succeeded or is no longer retried. Idempotent. */
  settled(): void;
  /** Call it instead of `settled` if a stop, a rebalance or a reconnect ends its retries. Idempotent. */
  abandoned(): void;
}

/** Counts the attempts of a route's failing messages. */
export interface Retries {
  /**
   * @param record Names the message, such as `offset 5 of partition 0 of orders`.
   * @param ticket Without it, the verdict is never `postpone`.
   */
  track(step: RouteStep, record: string, ticket?: Ticket): FailingMessage;
  /** Reports that messages have passed a step, which shows that the step itself works. */
  succeeded(step: RouteStep): void;
  /** While the route is paused, no retry may start. */
  readonly isPaused: boolean;
  /** Waits for the end of a pause. Returns `false` if the route stops or a signal aborts first. */
  untilResumed(...signals: (AbortSignal | undefined)[]): Promise<boolean>;
}

/** The requests that a route is working on: the received messages whose senders wait for a reply. */
export interface Requests {
  /** The output exists to reply, so the first failure of a request is final. An invalid request never stops such a route. */
  readonly responds: boolean;
  /** Whether this failure settles the message with an error reply, instead of a retry or the route's `on_error`. */
  isFinal(id: string, error: unknown): boolean;
  /** Returns the disposition of a message whose dead letter is written. */
  deadLettered(id: string, error: unknown): Disposition;
  /** Logs a final failure. `Accounting.reject` calls it. */
  report(id: string, error: unknown): void;
}
