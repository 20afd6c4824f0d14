import {
  batchOf,
  type Clock,
  DEAD_LETTERED,
  describeError,
  failed,
  isExhausted,
  kindOf,
  type Logger,
  type MessageBatch,
  type MqbError,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { attemptCounts } from "../attempts.ts";
import { errors } from "../errors.ts";
import { ThrottledLog } from "../throttled-log.ts";
import type { Budget, BudgetLimits } from "./budget.ts";
import { deadLetterMetadata, type Failure } from "./metadata.ts";
import { type RecentLetters, redeliveryKey } from "./recent-letters.ts";

/** The state of one dlq middleware that survives reconnects. */
export interface DlqState {
  readonly recent: RecentLetters;
  readonly budget: Budget;
  /** Set once a limit is exceeded. Every later send fails with it. */
  stopped?: MqbError;
}

export interface DlqSetup extends Pick<Failure, "keepsCredentials" | "redact"> {
  readonly inner: Publisher;
  readonly letters: Publisher;
  readonly state: DlqState;
  readonly limits: BudgetLimits;
  readonly route: string;
  /** The config path of the middleware. */
  readonly path: string;
  /** Returns the digest of the wrapped endpoint. */
  readonly output: () => string;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Sends messages that failed permanently to the dead-letter endpoint. Other failures pass through. */
export class DlqPublisher implements Publisher {
  private readonly setup: DlqSetup;
  private readonly warnings: ThrottledLog<unknown>;
  private count = 0;
  /** Serializes dead-letter writes, because the endpoint may not support concurrent sends. */
  private lastWrite: Promise<unknown> = Promise.resolve();

  constructor(setup: DlqSetup) {
    this.setup = setup;
    this.warnings = new ThrottledLog(setup.clock, (count, first) => {
      const text = `${count} message(s) failed permanently; the first one with: ${describeError(first)}`;
      setup.log.warn(text, { route: setup.route });
    });
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { inner, state } = this.setup;
    if (state.stopped) throw state.stopped;
    let outcomes: readonly Outcome[] | undefined;
    try {
      outcomes = await inner.send(batch, signal);
    } catch (error) {
      if (!isFinal(error)) throw error;
      outcomes = new Array<Outcome>(batch.length).fill(failed(error));
    }
    if (outcomes?.some(needsDeadLetter)) return this.capture(batch, outcomes, signal);
    state.budget.delivered(outcomes ? outcomes.filter(({ type }) => type !== "failed").length : batch.length);
    return outcomes;
  }

  unsafePrepareSend(batch: MessageBatch): void {
    if (!this.setup.state.stopped) this.setup.inner.unsafePrepareSend?.(batch);
  }

  async flush(): Promise<void> {
    await this.setup.inner.flush?.();
    await this.setup.letters.flush?.();
  }

  async close(): Promise<void> {
    this.warnings.flush();
    try {
      await this.setup.inner.close();
    } finally {
      await this.setup.letters.close();
    }
  }

  status() {
    const inner = this.setup.inner.status?.() ?? { healthy: true, target: "" };
    const letters = this.setup.letters.status?.();
    const details = { ...inner.details, dead_lettered: this.count, ...(letters ? { dlq: letters.target } : {}) };
    return { ...inner, healthy: inner.healthy && (letters?.healthy ?? true), details };
  }

  private async capture(
    batch: MessageBatch,
    outcomes: readonly Outcome[],
    signal: AbortSignal,
  ): Promise<readonly Outcome[]> {
    const settled = this.lastWrite.then(() => this.settle(batch, outcomes, signal));
    this.lastWrite = settled;
    return settled;
  }

  /**
   * Writes the dead letters in rounds that each fit the remaining budget, because only accepted letters count toward it.
   * Never rejects.
   */
  private async settle(
    batch: MessageBatch,
    outcomes: readonly Outcome[],
    signal: AbortSignal,
  ): Promise<readonly Outcome[]> {
    const result = outcomes.slice();
    const sent: Letter[] = [];
    let rejection: Failed | undefined;
    for (let from = 0; from < outcomes.length; ) {
      const { letters, to } = this.selectLetters(batch, result, from, rejection);
      const failures = await this.sendLetters(batch, letters, signal);
      letters.forEach((letter, i) => {
        const failure = failures[i];
        result[letter.index] = failure ? notWritten(letter.error, failure.error) : DEAD_LETTERED;
        if (!failure) this.setup.state.recent.add(letter.key);
      });
      this.updateBudget(outcomes, result, letters, from, to);
      // If the endpoint rejected the whole round, the remaining letters are not attempted.
      if (letters.length > 0 && failures.every((failure) => failure !== undefined)) rejection = failures[0];
      sent.push(...letters);
      from = to;
    }
    if (sent.length > 0) this.warnings.add(sent.length, sent[0]!.error);
    return result;
  }

  /** Selects letters from index `from` until one exceeds the budget, and settles failures that need no write. */
  private selectLetters(
    batch: MessageBatch,
    result: Outcome[],
    from: number,
    rejection: Failed | undefined,
  ): { readonly letters: readonly Letter[]; readonly to: number } {
    const { state } = this.setup;
    const budget = state.budget.copy();
    const letters: Letter[] = [];
    let to = from;
    for (; to < result.length && (state.stopped || !budget.exceeded()); to++) {
      const outcome = result[to]!;
      if (outcome.type !== "failed") budget.delivered(1);
      if (!needsDeadLetter(outcome)) continue;
      const key = redeliveryKey(batch, to);
      if (state.recent.has(key)) result[to] = DEAD_LETTERED;
      else if (state.stopped) result[to] = failed(state.stopped);
      else if (rejection) result[to] = notWritten(outcome.error, rejection.error);
      else {
        letters.push({ index: to, key, error: outcome.error, attempts: attemptCounts.get(outcome) ?? 1 });
        budget.deadLettered();
      }
    }
    return { letters, to };
  }

  /** Returns the failure of each rejected letter, and `undefined` for each accepted one. Never rejects. */
  private async sendLetters(
    batch: MessageBatch,
    letters: readonly Letter[],
    signal: AbortSignal,
  ): Promise<readonly (Failed | undefined)[]> {
    if (letters.length === 0) return [];
    const { clock, route, path, keepsCredentials, redact } = this.setup;
    const origin = { route, path, keepsCredentials, redact, output: this.setup.output() };
    const annotated = letters.map(({ index, error, attempts }) =>
      batch.at(index).with({
        metadata: deadLetterMetadata(batch.metadata(index), { error, attempts, ...origin, time: clock.now() }),
      }),
    );
    try {
      const outcomes = await this.setup.letters.send(batchOf(annotated), signal);
      return letters.map((_, i) => {
        const outcome = outcomes?.[i];
        return outcome?.type === "failed" ? outcome : undefined;
      });
    } catch (error) {
      return new Array<Failed>(letters.length).fill({ type: "failed", error });
    }
  }

  /** Counts delivered messages and accepted letters in message order. */
  private updateBudget(
    outcomes: readonly Outcome[],
    result: readonly Outcome[],
    letters: readonly Letter[],
    from: number,
    to: number,
  ): void {
    const { state, limits } = this.setup;
    if (state.stopped) return;
    let next = 0;
    for (let index = from; index < to; index++) {
      if (outcomes[index]!.type !== "failed") state.budget.delivered(1);
      if (letters[next]?.index !== index) continue;
      const { error } = letters[next++]!;
      if (result[index]!.type === "failed") continue;
      this.count += 1;
      state.budget.deadLettered();
      const exceeded = state.budget.exceeded();
      if (!exceeded) continue;
      const last = describeError(error);
      const { after, window = 0, threshold = 0 } = limits;
      state.stopped =
        exceeded === "threshold"
          ? errors.DLQ_THRESHOLD({ window, threshold, last })
          : errors.DLQ_BUDGET({ limit: after, last });
    }
  }
}

type Failed = Extract<Outcome, { type: "failed" }>;

interface Letter {
  readonly index: number;
  readonly key: string;
  readonly error: unknown;
  readonly attempts: number;
}

function needsDeadLetter(outcome: Outcome): outcome is Failed {
  return outcome.type === "failed" && isFinal(outcome.error);
}

function isFinal(error: unknown): boolean {
  const kind = kindOf(error, "retryable");
  return kind === "permanent" || ((kind === "retryable" || kind === "connection") && isExhausted(error));
}

/** Nacks a message whose dead letter was not written, regardless of the kind of that failure. */
function notWritten(failure: unknown, error: unknown): Outcome {
  const original = describeError(failure);
  if (kindOf(error, "retryable") === "connection")
    return failed(errors.DLQ_UNREACHABLE({ original }, { cause: error }));
  // An exhausted cause would mark the wrapping error as exhausted too.
  const cause = isExhausted(error) ? {} : { cause: error };
  return failed(errors.DLQ_FAILED({ original, dlq: describeError(error) }, cause));
}
