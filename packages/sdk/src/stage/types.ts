import type {
  Disposition,
  EndpointStatus,
  MaybePromise,
  Message,
  MessageBatch,
  OnError,
  Outcome,
  TableDescription,
} from "@mqb/core/plugin";
import type { FieldWatch } from "./field-watch.ts";

/** The logic of a middleware: a function of one batch. Only `process` is required. See `batchStage`. */
export interface Stage {
  /**
   * Processes a batch that is not empty. On an input, calls never overlap. On an output, they do if the sink is not `ordered`.
   * If the sink fails transiently, the result is kept for the retry, so `process` does not get that message again.
   * @returns One result per message, by index, or a `StageResult`, which needs no `Message` objects.
   * @throws To fail the whole batch. On an input, the route reconnects and the source redelivers it.
   */
  process(batch: MessageBatch, call: StageCall): MaybePromise<readonly MessageResult[] | StageResult>;
  /** Inspects each batch before `process`, to report the fields that the configuration names and no message has. */
  readonly watch?: FieldWatch | undefined;
  /** Releases resources. Called once, while the wrapped endpoint closes. */
  close?(): MaybePromise<void>;
  /** Finishes work that needs the wrapped endpoint, such as a write that a commit waits for. Called once, before `close`. */
  beforeClose?(): MaybePromise<void>;
  /** Adds to the status of the wrapped endpoint. */
  status?(inner: EndpointStatus): EndpointStatus;
  /** On an input: describes the payloads that the stage produces, in place of the source. See `Consumer.describe`. */
  describe?(table?: string): MaybePromise<readonly TableDescription[]>;
  /** On an output: writes what the stage has buffered, while the sink is flushed. */
  flush?(): Promise<void>;
  /**
   * On an input: called before each read of the source. It may wait, or throw to fail the read.
   * @returns The number of messages to request. With 0, the route gets an empty batch and asks again.
   */
  beforeRead?(call: StageCall): MaybePromise<number>;
  /**
   * On an input: `process` changes stored state, so an aborted `receive` waits for it. By default it waits for 500 ms, and
   * keeps the batch for the next `receive`.
   */
  readonly uninterruptible?: boolean;
}

/** The circumstances of one call of a stage. */
export interface StageCall {
  /** Aborts when the result is no longer needed: the middleware closes, or the `send` was aborted. Pass it to requests. */
  readonly signal: AbortSignal;
  /** On an input, the number of messages that the route asked for. On an output, the length of the batch. */
  readonly max: number;
}

/**
 * What becomes of one message.
 * - A message replaces it.
 * - An array replaces it with any number of messages, each with its own id. An empty array filters it out.
 * - A permanent error, such as `errors.REJECTED`, rejects it. After any other error it is retried.
 */
export type MessageResult = Message | readonly Message[] | Error;

/** What becomes of one batch. Indices refer to the batch that was passed to `process`. */
export interface StageResult {
  /** The messages that continue. */
  readonly batch: MessageBatch;
  /**
   * For each of them, the index of the message that it came from, ascending. An index repeats if a message was split. Omit
   * it if the two batches correspond message for message.
   */
  readonly origins?: Uint32Array | undefined;
  /** In ascending order; requires `origins`. A message that is in neither is acked and counts as filtered. */
  readonly rejected?: readonly Rejection[] | undefined;
  /** On an input: a message that must stay at the source whatever the policy, such as one that a missing key may have failed. */
  readonly blocked?: Omit<Rejection, "onError"> | undefined;
  /** On an input: the stage counts the messages that it adds or removes in `context.accounting`, except for `rejected`. */
  readonly counted?: boolean | undefined;
  /** On an input: the batch is too large to return at once, and this result is one portion of it. Requires `origins`. */
  readonly rest?: Remainder | undefined;
  /**
   * On an input: called before the source is committed, which a rejection prevents. Of several portions, the first sets it.
   * @param dispositions One per received message, or `undefined` if all are acked.
   * @returns The dispositions to commit, in the same form.
   */
  onCommit?(dispositions: readonly Disposition[] | undefined): MaybePromise<readonly Disposition[] | undefined>;
  /**
   * Like `onCommit`, for the messages that finish before the rest of a slow batch. If `onCommit` is set without it, they wait
   * for the whole batch. Later calls, and `onCommit`, must return the same for them.
   * @param dispositions One per received message; `undefined` if it is not finished. None is a nack.
   * @returns The dispositions to commit now, in the same form.
   */
  onCommitPart?(dispositions: readonly (Disposition | undefined)[]): MaybePromise<readonly (Disposition | undefined)[]>;
  /**
   * On an output: called after the sink has responded.
   * @param outcomes One per message that the stage received, or `undefined` if all were accepted.
   * @param signal The signal of the `send`.
   * @returns The outcomes to report, in the same form.
   */
  onSent?(outcomes: readonly Outcome[] | undefined, signal: AbortSignal): MaybePromise<readonly Outcome[] | undefined>;
}

/** A message that a stage cannot process. */
export interface Rejection {
  readonly index: number;
  /**
   * On an input, `process` gets the message again after a `retryable` error. The whole batch fails instead if the route does
   * not retry, or if the result has `rest`, `blocked`, `counted` or `onCommit`.
   */
  readonly error: unknown;
  /** The middleware's own `on_error`. Default: the route's policy. On an output, `fail` must also be set on `error`. */
  readonly onError?: OnError | undefined;
}

/** The part of a batch that follows a portion. The source is committed once, when all portions are. */
export interface Remainder {
  /** The index of the first message that is not finished. The portion's rejections precede it. */
  readonly from: number;
  /** Returns the next portion, of at most `max` messages. */
  next(max: number): StageResult;
}
