import type { Message } from "../message/message.ts";
import type { Disposition, Outcome } from "./disposition.ts";

/** A part of a route in which a message can fail. `input` and `output` include their middlewares. */
export type RouteStep = "input" | "handler" | "output";

/** A message that has failed for the last time. */
export interface FailedMessage {
  /** As the failing step received it. */
  readonly message: Message;
  readonly error: unknown;
  readonly attempts: number;
  /** From `MessageBatch.locate`. */
  readonly location: string | undefined;
}

/** The route's open `dead_letter` endpoint. */
export interface DeadLetters {
  /**
   * Writes one letter per message. Calls may overlap. Never rejects.
   * @returns For each message `dead_lettered` once its letter is durable, or else a failure with a `connection` error.
   */
  write(step: RouteStep, failures: readonly FailedMessage[], signal: AbortSignal): Promise<readonly Outcome[]>;
}

/**
 * What follows a transient failure.
 * - `retry`: try again after `delayMs` milliseconds.
 * - `dead_letter`: write the message to the route's `dead_letter`.
 * - `give_up`: fail the route, because it is a drain. If the source cannot redeliver, drop the message instead.
 */
export type RetryDecision =
  | { readonly action: "retry"; readonly delayMs: number }
  | { readonly action: "dead_letter" | "give_up" };

/** A message from its first transient failure until it is settled. The route's log and health report it meanwhile. */
export interface FailingMessage {
  /** All of its failures. */
  readonly failures: number;
  /** Those that count toward `max_attempts`. */
  readonly attempts: number;
  /** @param isShared Other messages failed with the same error, so this one may not be the cause. It uses no attempt. */
  failed(error: unknown, isShared?: boolean): RetryDecision;
  /** Call it when the message has succeeded or is no longer retried. Idempotent. */
  settled(): void;
}

/** The route's policy for transient failures. */
export interface Retries {
  /** @param record Names the message, such as `offset 5 of partition 0 of orders`. */
  track(step: RouteStep, record: string): FailingMessage;
  /** Reports that messages have passed a step, which shows that the step itself works. */
  succeeded(step: RouteStep): void;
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
