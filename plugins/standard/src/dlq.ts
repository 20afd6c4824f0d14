import {
  batchOf,
  type CheckContext,
  type Clock,
  configuredValue,
  DEAD_LETTERED,
  defineMiddleware,
  describeError,
  type Diagnostic,
  type EndpointConfig,
  type EndpointStatus,
  failed,
  integer,
  isMqbError,
  kindOf,
  type Logger,
  type MessageBatch,
  type Metadata,
  type MqbError,
  type Outcome,
  type Publisher,
  sessionKey,
  SOURCE_PREFIX,
} from "@mqb/sdk";
import { DEAD_LETTER, outputDigest, toLetterRecord } from "@mqb/sdk/commands";
import { findTokens, isExhausted, isSecretName, maskTokens } from "@mqb/sdk/unstable";
import * as z from "zod";
import { allFailed, endpointField, statusWith } from "./composite.ts";
import { errors } from "./errors.ts";
import { positionOf, redeliveryKey } from "./redelivery.ts";
import { attemptCounts } from "./retry.ts";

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
    const { route, path, clock, log } = context;
    const limits = limitsOf(settings);
    let digest: string | undefined;
    return new DlqPublisher({
      inner,
      letters: await context.openPublisher(settings.endpoint, "endpoint"),
      state: context.session.ensure(STATE, () => ({ recent: new RecentLetters(), budget: new Budget(limits) })),
      limits,
      keepsOrder: context.below.rewindsOnNack === true && context.accounting.policy.redelivers,
      keepsCredentials: settings.keep_credentials === true,
      writesRecords: settings.as_record === true,
      redact: context.redact ?? maskTokens,
      route,
      path,
      output: () => (digest ??= outputDigest(route, context.endpoint)),
      clock,
      log,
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

const WARNING_INTERVAL_MS = 10_000;

/** The state of one dlq middleware that survives reconnects. */
interface DlqState {
  readonly recent: RecentLetters;
  readonly budget: Budget;
  /** Set once a limit is exceeded. Every later send fails with it. */
  stopped?: MqbError;
}

interface DlqSetup extends Pick<Failure, "keepsCredentials" | "redact"> {
  readonly inner: Publisher;
  readonly letters: Publisher;
  readonly state: DlqState;
  readonly limits: BudgetLimits;
  /** A message whose letter was not written must be redelivered together with the later ones. */
  readonly keepsOrder: boolean;
  readonly writesRecords: boolean;
  readonly route: string;
  /** The config path of the middleware. */
  readonly path: string;
  /** Returns the digest of the wrapped endpoint. */
  readonly output: () => string;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Sends messages that failed permanently to the dead-letter endpoint. Other failures pass through.
 *
 * It is open until the budget is exceeded, and stopped from then on, also after a reconnect. A message counts as
 * dead-lettered only once the endpoint has accepted its letter; otherwise it is nacked.
 */
class DlqPublisher implements Publisher {
  private readonly setup: DlqSetup;
  /** The failures since the last warning. */
  private unreported: { count: number; readonly first: unknown } | undefined;
  private nextWarningAt = Number.NEGATIVE_INFINITY;
  private count = 0;
  /** Serializes dead-letter writes, because the endpoint may not support concurrent sends. */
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
      if (!isFinal(error)) throw error;
      outcomes = allFailed(batch, error);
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
    this.warnOfUnreported();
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
    if (sent.length > 0) this.warn(sent.length, sent[0]!.error);
    return this.setup.keepsOrder ? nackSuccessors(outcomes, result) : result;
  }

  /** Reports the first failure immediately, and then the accumulated count at most once per interval. */
  private warn(count: number, first: unknown): void {
    this.unreported ??= { count: 0, first };
    this.unreported.count += count;
    if (this.setup.clock.monotonic() >= this.nextWarningAt) this.warnOfUnreported();
  }

  private warnOfUnreported(): void {
    if (!this.unreported) return;
    const { count, first } = this.unreported;
    const { clock, log } = this.setup;
    this.unreported = undefined;
    this.nextWarningAt = clock.monotonic() + WARNING_INTERVAL_MS;
    log.warn(`${count} message(s) failed permanently; the first one with: ${describeError(first)}`);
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
      const stored = this.setup.writesRecords ? annotated.map(toLetterRecord) : annotated;
      const outcomes = await this.setup.letters.send(batchOf(stored), signal);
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

/** Nacks the messages after the first one whose letter was not written. The wrapped output took that one for settled. */
function nackSuccessors(outcomes: readonly Outcome[], result: readonly Outcome[]): readonly Outcome[] {
  const first = result.findIndex(({ type }, index) => type === "failed" && needsDeadLetter(outcomes[index]!));
  if (first < 0) return result;
  const isSettled = ({ type }: Outcome): boolean => type === "failed" || type === "dead_lettered";
  return result.map((outcome, index) => (index < first || isSettled(outcome) ? outcome : result[first]!));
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

const MAX_RECENT_LETTERS = 10_000;

/**
 * The messages that were dead-lettered most recently. A source redelivers them if an earlier message was nacked, and
 * they must not be dead-lettered twice.
 */
class RecentLetters {
  private readonly keys = new Set<string>();

  has(key: string): boolean {
    return this.keys.has(key);
  }

  add(key: string): void {
    this.keys.add(key);
    if (this.keys.size <= MAX_RECENT_LETTERS) return;
    const [oldest] = this.keys;
    this.keys.delete(oldest!);
  }
}

interface Failure {
  readonly error: unknown;
  readonly attempts: number;
  readonly route: string;
  readonly path: string;
  readonly output: string;
  readonly time: number;
  readonly keepsCredentials: boolean;
  /** Masks secrets in the text of the error. */
  readonly redact: (text: string) => string;
}

/** The metadata that a dead letter gets. `undefined` removes a value left by an earlier failure. */
function deadLetterMetadata(original: Metadata, failure: Failure): Record<string, string | undefined> {
  const position = positionOf(original).map(([name, value]) => `${name.slice(SOURCE_PREFIX.length)}=${value}`);
  const received = [...original.keys()].filter((key) => configuredValue(original, key) === undefined);
  return {
    ...(!failure.keepsCredentials && withoutCredentials(original)),
    [DEAD_LETTER.error]: failure.redact(failureText(failure.error)),
    [DEAD_LETTER.route]: failure.route,
    [DEAD_LETTER.time]: String(failure.time),
    [DEAD_LETTER.code]: rootCode(failure.error),
    [DEAD_LETTER.attempts]: String(failure.attempts),
    [DEAD_LETTER.position]: position.length > 0 ? position.join(" ") : undefined,
    [DEAD_LETTER.received]: received.length > 0 ? received.join(" ") : undefined,
    [DEAD_LETTER.path]: failure.path,
    [DEAD_LETTER.output]: failure.output,
  };
}

/** The innermost code, because a wrapper such as "retries exhausted" does not distinguish causes. */
function rootCode(error: unknown): string | undefined {
  return isMqbError(error) ? (rootCode(error.cause) ?? error.code) : undefined;
}

/** Describes each error of the cause chain, with the prefix that mq-bridge uses for its kind. */
function failureText(error: unknown): string {
  if (!isMqbError(error)) return label(error) + describeError(error);
  const text = label(error) + error.message;
  const { cause } = error;
  if (isMqbError(cause)) return `${text}: ${failureText(cause)}`;
  if (cause === undefined) return text;
  const reason = describeError(cause);
  return error.message.includes(reason) ? text : `${text}: ${reason}`;
}

function label(error: unknown): string {
  const kind = kindOf(error, "retryable");
  if (kind === "permanent") return "non-retryable error: ";
  return kind === "retryable" ? "retryable error: " : "";
}

const PASSWORD_IN_URL = /(\/\/[^\s/:@]*):[^\s/]*@/g;

/**
 * Returns the changes that remove credentials from the metadata of a dead letter. They are removed rather than masked,
 * because a replay would send the mask as a credential.
 */
function withoutCredentials(metadata: Metadata): Record<string, string | undefined> {
  const changes: [string, string | undefined][] = [];
  for (const [key, value] of metadata) {
    const cleaned = isSecretName(key) ? undefined : cleanValue(key, value);
    if (cleaned !== value) changes.push([key, cleaned]);
  }
  const names = changes.map(([key]) => key).join();
  return Object.fromEntries([...changes, [DEAD_LETTER.redacted, names || undefined]]);
}

function cleanValue(key: string, value: string): string | undefined {
  const queryStart = key.endsWith("query") ? 0 : value.indexOf("?") + 1 || value.length;
  const parameters = value.slice(queryStart).split("&");
  const isSecret = (parameter: string): boolean =>
    parameter.includes("=") && [...new URLSearchParams(parameter).keys()].some(isSecretName);
  const query = parameters.filter((parameter) => !isSecret(parameter)).join("&");
  const cleaned = value.slice(0, queryStart).replace(PASSWORD_IN_URL, "$1@") + query;
  return findTokens(cleaned).length > 0 ? undefined : cleaned;
}
