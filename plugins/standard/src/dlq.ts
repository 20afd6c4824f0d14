import {
  type CheckContext,
  defineMiddleware,
  describeError,
  type Diagnostic,
  type EndpointConfig,
  type EndpointStatus,
  failed,
  findMqbError,
  integer,
  kindOf,
  type Message,
  type MessageBatch,
  type MqbError,
  type OpenContext,
  type Outcome,
  type Publisher,
  sessionKey,
} from "@mqb/sdk";
import { outputDigest } from "@mqb/sdk/commands";
import { classify, DeadLetterWriter, isExhausted } from "@mqb/sdk/unstable";
import * as z from "zod";
import { allFailed, endpointField, statusWith } from "./composite.ts";
import { errors } from "./errors.ts";

const PERCENT = /^(100|[0-9]{1,2})(\.[0-9]+)?%$/;

const fields = z.strictObject({
  endpoint: endpointField("output", {
    description: "The output that receives permanently failed messages. It can have its own middlewares.",
    examples: [{ file: { path: "dead-letters.jsonl" } }],
  }),
  keep_credentials: z.boolean().nullish().meta({
    description:
      "Store metadata such as `authorization` and `?access_token=` in the dead letter. Set it if a replay needs them.",
    default: false,
  }),
  as_record: z.boolean().nullish().meta({
    description:
      "Write each letter as a JSON object with the fields `route`, `failed_at`, `error` and `letter`, which holds the whole message. `mqb dlq` requires it for a table, which stores no metadata.",
    default: false,
  }),
  stop_window: integer(1)
    .nullish()
    .meta({ description: "The number of recent messages that `stop_threshold` applies to.", examples: [100] }),
  stop_threshold: z
    .union([
      integer(0),
      z.string().regex(PERCENT, { error: "expected a number of messages, or a percentage such as 20%" }),
    ])
    .nullish()
    .meta({
      description:
        "Fail the route when more than this number or percentage of the last `stop_window` messages were dead-lettered.",
      examples: [20, "20%"],
    }),
  stop_after: integer(0)
    .nullish()
    .meta({
      description: "Fail the route when more than this number of messages were dead-lettered since it started.",
      examples: [1000],
    }),
});

export const dlqSchema = fields
  .superRefine((config, context) => {
    const { stop_window: window } = config;
    const threshold = thresholdOf(config);
    const reject = (at: string, message: string) => context.addIssue({ code: "custom", path: [at], message });
    if (window == null && threshold != null) reject("stop_window", "`stop_threshold` requires `stop_window`");
    if (window != null && threshold == null) reject("stop_threshold", "`stop_window` requires `stop_threshold`");
    if (window != null && threshold != null && threshold >= window) {
      reject(
        "stop_threshold",
        `${threshold} of ${window} messages can never be exceeded; it must be below \`stop_window\``,
      );
    }
  })
  .meta({
    "x-mqb-order": [
      {
        side: "output",
        others: ["transform", "lookup", "aggregate", "timeout", "encryption", "compression", "pack"],
        handles: "before",
        consequence: "the messages that it rejects are not dead-lettered",
      },
    ],
  });

export interface DlqConfig {
  readonly endpoint: EndpointConfig<"output"> | null;
  readonly keep_credentials?: boolean | null;
  readonly as_record?: boolean | null;
  readonly stop_window?: number | null;
  readonly stop_threshold?: number | string | null;
  readonly stop_after?: number | null;
}

type DlqSettings = z.output<typeof dlqSchema>;

/** `stop_threshold` as a number of messages, or `undefined` if it is not set. */
function thresholdOf({
  stop_window: window,
  stop_threshold: threshold,
}: Pick<z.output<typeof fields>, "stop_window" | "stop_threshold">): number | undefined {
  if (typeof threshold !== "string") return threshold ?? undefined;
  return Math.floor(((window ?? 0) * Number.parseFloat(threshold)) / 100);
}

const STATE = sessionKey<DlqState>("dlq");

export const dlq = defineMiddleware({
  description: "Sends messages that failed permanently to another endpoint",
  commands: {
    examples: [
      {
        description: "Keep the records that the target rejects",
        command: 'mqb copy orders.jsonl "$API/orders|dlq?endpoint=file:rejected.jsonl"',
      },
      {
        description: "Retry, and then keep what still fails",
        command: 'mqb copy orders.jsonl "$API/orders|retry?max_attempts=2|dlq?endpoint=file:failed.jsonl"',
      },
    ],
  },
  schema: dlqSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  deadLetters: true,
  async output(inner, settings, context) {
    const limits = limitsOf(settings);
    const letters = await context.nested.openPublisher(settings.endpoint, "endpoint");
    let digest: string | undefined;
    const writer = new DeadLetterWriter(letters, context, {
      keepsCredentials: settings.keep_credentials === true,
      writesRecords: settings.as_record === true,
      allowsDiscarding: true,
      output: () => (digest ??= outputDigest(context.route, context.endpoint)),
      notWritten,
    });

    return new DlqPublisher({
      inner,
      letters,
      writer,
      // On the endpoint of an input's lookup or of `dead_letter`, it gets messages that have not passed the route's steps.
      step: /^(?:input|dead_letter)\./.test(context.path) ? "input" : "output",
      state: context.session.ensure(STATE, () => ({ budget: new Budget(limits) })),
      limits,
      requests: context.accounting.requests,
      keepsOrder: context.keepsOrder === true && context.accounting.policy.afterNack === "redelivered",
    });
  },
  children: ({ endpoint }) => [{ path: "endpoint", side: "output", endpoint }],
  check: (_, context) => checkOrder(context),
});

/** The last entry is the outermost, so a `dlq` never sees the failures of a `retry` that is listed after it. */
function checkOrder({ middlewares }: CheckContext): Diagnostic[] {
  if (middlewares.lastIndexOf("retry") < middlewares.lastIndexOf("dlq")) return [];
  return [
    {
      level: "warning",
      path: [],
      code: "MQB_STANDARD_DLQ_BEFORE_RETRY",
      message:
        '"retry" is listed after "dlq", so messages whose retries are exhausted go back to the source and not to the dlq',
      hint: 'list "dlq" last (the last entry is the outermost)',
    },
  ];
}

function limitsOf(settings: DlqSettings): BudgetLimits {
  const { stop_window: window, stop_after: after } = settings;
  const threshold = thresholdOf(settings);
  return {
    after: after ?? Number.POSITIVE_INFINITY,
    ...(window != null && threshold !== undefined ? { window, threshold } : {}),
  };
}

/** The state of one dlq middleware that survives reconnects. */
interface DlqState {
  readonly budget: Budget;
  /** Set once a limit is exceeded. Every later send fails with it. */
  stopped?: MqbError;
}

interface DlqSetup {
  readonly inner: Publisher;
  readonly letters: Publisher;
  readonly state: DlqState;
  readonly limits: BudgetLimits;
  /** A message whose letter was not written must be redelivered together with the later ones. */
  readonly keepsOrder: boolean;
  readonly writer: DeadLetterWriter;
  readonly requests: OpenContext["accounting"]["requests"];
  readonly step: "input" | "output";
}

/**
 * Sends messages that failed permanently to the dead-letter endpoint. Other failures pass through.
 *
 * It is open until the budget is exceeded, and stopped from then on, also after a reconnect. A message counts as
 * dead-lettered only once the endpoint has accepted its letter; otherwise it is nacked.
 */
class DlqPublisher implements Publisher {
  private readonly setup: DlqSetup;
  private count = 0;
  /** Serializes the batches with failures, because each needs the budget that the previous one has left. */
  private lastWrite: Promise<unknown> = Promise.resolve();

  constructor(setup: DlqSetup) {
    this.setup = setup;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { inner, state } = this.setup;
    if (state.stopped) throw state.stopped;
    let outcomes: readonly Outcome[] | undefined;
    try {
      outcomes = await inner.send(batch, signal);
    } catch (error) {
      outcomes = allFailed(batch, error);
      if (!isFinal(error) && !this.needsLetters(batch, outcomes)) throw error;
    }
    if (outcomes && this.needsLetters(batch, outcomes)) return this.capture(batch, outcomes, signal);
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
    this.setup.writer.flushLog();
    try {
      await this.setup.inner.close();
    } finally {
      await this.setup.letters.close();
    }
  }

  status(): EndpointStatus {
    const letters = this.setup.letters.status?.();
    const status = statusWith(this.setup.inner, { dead_lettered: this.count, ...(letters && { dlq: letters.target }) });
    return { ...status, healthy: status.healthy && (letters?.healthy ?? true) };
  }

  private needsLetters(batch: MessageBatch, outcomes: readonly Outcome[]): boolean {
    return outcomes.some((outcome, index) => this.needsLetter(batch, index, outcome));
  }

  /** A responder does not retry a request, so its first transient failure is final too, unless the cause is an outage. */
  private needsLetter(batch: MessageBatch, index: number, outcome: Outcome): outcome is Failed {
    if (outcome.type !== "failed") return false;
    const { error } = outcome;
    if (isFinal(error)) return true;

    const { requests, step } = this.setup;
    if (!requests?.responds || step !== "output") return false;
    return classify(error) === "transient" && requests.isFinal(batch.id(index), error);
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
    let rejection: Outcome | undefined;
    for (let from = 0; from < outcomes.length; ) {
      const { letters, to } = this.selectLetters(batch, result, from, rejection);
      const written = await this.setup.writer.write(this.setup.step, letters, signal);
      for (const [at, { index }] of letters.entries()) result[index] = written[at]!;
      this.updateBudget(outcomes, result, letters, from, to);
      // If the endpoint rejected the whole round, the remaining letters are not attempted.
      if (written.every(({ type }) => type === "failed")) rejection ??= written[0];
      from = to;
    }
    return this.setup.keepsOrder ? nackSuccessors(outcomes, result) : result;
  }

  /** Selects letters from index `from` until one exceeds the budget, and settles failures that need no write. */
  private selectLetters(
    batch: MessageBatch,
    result: Outcome[],
    from: number,
    rejection: Outcome | undefined,
  ): { readonly letters: readonly Letter[]; readonly to: number } {
    const { state } = this.setup;
    const budget = state.budget.copy();
    const letters: Letter[] = [];
    let to = from;
    for (; to < result.length && (state.stopped || !budget.exceeded()); to++) {
      const outcome = result[to]!;
      if (outcome.type !== "failed") budget.delivered(1);
      if (!this.needsLetter(batch, to, outcome)) continue;
      const message = batch.at(to);
      if (this.setup.writer.has(message)) result[to] = { type: "dead_lettered", error: outcome.error };
      else if (state.stopped) result[to] = failed(state.stopped);
      else if (rejection) result[to] = rejection;
      else {
        const attempts = findMqbError(outcome.error, (link) => link.attempts !== undefined)?.attempts ?? 1;
        letters.push({ index: to, message, error: outcome.error, attempts, location: batch.locate?.(to) });
        budget.deadLettered();
      }
    }
    return { letters, to };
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
  readonly message: Message;
  readonly location: string | undefined;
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

/** Nacks the messages after the first one whose letter was not written. The wrapped output took that one for settled. */
function nackSuccessors(outcomes: readonly Outcome[], result: readonly Outcome[]): readonly Outcome[] {
  const first = result.findIndex(({ type }, index) => type === "failed" && needsDeadLetter(outcomes[index]!));
  if (first < 0) return result;
  const isSettled = ({ type }: Outcome): boolean => type === "failed" || type === "dead_lettered";
  return result.map((outcome, index) => (index < first || isSettled(outcome) ? outcome : result[first]!));
}

/** The error of a message whose dead letter was not written. It is transient, regardless of the kind of that failure. */
function notWritten(failure: unknown, error: unknown): MqbError {
  const original = describeError(failure);
  if (kindOf(error, "retryable") === "connection") return errors.DLQ_UNREACHABLE({ original }, { cause: error });
  // An exhausted cause would mark the wrapping error as exhausted too.
  const cause = isExhausted(error) ? {} : { cause: error };
  return errors.DLQ_FAILED({ original, dlq: describeError(error) }, cause);
}

/** Limits on dead letters. An infinite or undefined value means no limit. */
interface BudgetLimits {
  /** The maximum since the route started. */
  readonly after: number;
  /** At most `threshold` of the last `window` messages. */
  readonly window?: number;
  readonly threshold?: number;
}

/** Counts delivered and dead-lettered messages against the limits. */
class Budget {
  private readonly limits: BudgetLimits;
  private deadLetters = 0;
  private total = 0;
  /** Sequence numbers of the dead-lettered messages within the window. */
  private recent: number[] = [];

  constructor(limits: BudgetLimits) {
    this.limits = limits;
  }

  /** Returns a copy for counting letters that have not been written yet. */
  copy(): Budget {
    const copy = new Budget(this.limits);
    copy.deadLetters = this.deadLetters;
    copy.total = this.total;
    copy.recent = this.recent.slice();
    return copy;
  }

  delivered(count: number): void {
    this.total += count;
  }

  deadLettered(): void {
    const { window } = this.limits;
    this.deadLetters += 1;
    if (window === undefined) return;
    this.recent.push(++this.total);
    while (this.recent[0]! <= this.total - window) this.recent.shift();
  }

  /** The limit that has been exceeded, if any. */
  exceeded(): "threshold" | "after" | undefined {
    const { threshold, after } = this.limits;
    if (threshold !== undefined && this.recent.length > threshold) return "threshold";
    return this.deadLetters > after ? "after" : undefined;
  }
}
