import type { OpenContext } from "../../contract/context.ts";
import { assertOutcomes, failed, type Outcome } from "../../contract/disposition.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import type { DeadLetters, FailedMessage, RouteStep } from "../../contract/failures.ts";
import { sessionKey } from "../../contract/session.ts";
import { coreErrors } from "../../errors/errors.ts";
import { maskSecrets } from "../../errors/mask-secrets.ts";
import { codeOf, describeError, findMqbError, isError, isMqbError } from "../../errors/mqb-error.ts";
import { batchOf } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import { getOrCreate } from "../../util/get-or-create.ts";
import { nameMessages } from "./advice.ts";
import { type RedeliveryKeys, redeliveryKey, redeliveryKeys, toLetter, toLetterRecord } from "./letter-format.ts";

const WARNING_INTERVAL_MS = 10_000;
/** A letter has up to two keys. */
const MAX_RECENT_KEYS = 20_000;
/** By key, the writer that has last seen the message. */
const RECENT_LETTERS = sessionKey<Map<string, symbol>>("recent dead letters");

type Context = Pick<
  OpenContext,
  "route" | "path" | "clock" | "log" | "session" | "redact" | "progressAt" | "routeInput"
>;
type Sink = Pick<Publisher, "send">;

export interface DeadLetterOptions {
  /** The endpoint stores only payloads, so each letter becomes a JSON object. See `toLetterRecord`. */
  readonly writesRecords: boolean;
  /** Store metadata such as `authorization`. Default: `false`. */
  readonly keepsCredentials?: boolean;
  /** A letter that the endpoint filters out or deduplicates counts as written. Default: `false`. */
  readonly allowsDiscarding?: boolean;
  /** Returns the value of `DEAD_LETTER.output`. */
  readonly output?: () => string;
  /** Returns the error of a message whose letter was not written. Default: a `connection` error. */
  readonly notWritten?: (original: unknown, cause: unknown) => unknown;
  /** Called with each message that has got a new letter. */
  readonly onSaved?: (failure: FailedMessage) => void;
  /** For the log: where the letters are, and what to do about them. */
  readonly file?: { readonly path: string; readonly hint: string };
}

/** The failures of one step since its last warning. */
interface Unreported {
  count: number;
  first: Pick<FailedMessage, "error" | "location"> | undefined;
  /** Monotonic time. */
  nextWarningAt: number;
}

/**
 * Writes the dead letters of a route's `dead_letter` or letter file, and of the `dlq` middleware.
 *
 * It remembers the most recent letters across reconnects, because a source redelivers their messages if the ack was lost or an
 * earlier message was nacked. Writes are serialized, because the endpoint may not support concurrent sends.
 */
export class DeadLetterWriter implements DeadLetters {
  private readonly publisher: Sink;
  private readonly context: Context;
  private readonly options: DeadLetterOptions;
  private readonly redact: (text: string) => string;
  private readonly recent: Map<string, symbol>;
  private readonly self = Symbol();
  private readonly unreported = new Map<RouteStep, Unreported>();
  /** Yields the oldest key of `recent`. A new iterator would have to skip all the deleted ones first. */
  private oldest: Iterator<string> | undefined;
  private lastWrite: Promise<unknown> = Promise.resolve();

  constructor(publisher: Sink, context: Context, options: DeadLetterOptions) {
    this.publisher = publisher;
    this.context = context;
    this.options = options;
    this.redact = context.redact ?? maskSecrets;
    this.recent = context.session.ensure(RECENT_LETTERS, () => new Map());
  }

  /** Whether the message already has a letter, so that `write` would skip it. */
  has(message: Message): boolean {
    return this.recent.has(redeliveryKey(message));
  }

  write(
    step: RouteStep,
    failures: readonly FailedMessage[],
    signal: AbortSignal,
    at = this.context.path,
  ): Promise<readonly Outcome[]> {
    const written = this.lastWrite.then(async () => {
      const keys = failures.map((failure) => this.keysOf(failure));
      const isRepeat = keys.map((ofMessage) => this.isRepeat(ofMessage));
      const fresh = failures.filter((_, index) => !isRepeat[index]);
      const outcomes = (fresh.length > 0 ? await this.send(step, at, fresh, signal) : undefined)?.values();

      const results = failures.map((failure, index): Outcome => {
        if (isRepeat[index]) return { type: "dead_lettered", error: failure.error };
        return this.settle(failure, keys[index]!, outcomes?.next().value);
      });
      const saved = failures.filter((_, index) => !isRepeat[index] && results[index]!.type === "dead_lettered");
      for (const failure of saved) this.options.onSaved?.(failure);
      this.report(step, saved);
      return results;
    });
    this.lastWrite = written;
    return written;
  }

  /** Forgets which messages have a letter, so that they get one again. Call it if accepted letters may not be durable. */
  forget(): void {
    this.recent.clear();
  }

  /** Logs the failures that the rate limit has held back. Call it before the endpoint closes. */
  flushLog(): void {
    for (const [step, unreported] of this.unreported) this.warn(step, unreported);
  }

  /**
   * Whether a message already has a letter. One that gets a new id at each read, like the line of a file, is recognized by its
   * location, and only once per reconnect: a replaced file reuses locations, and its lines need their own letters.
   */
  private isRepeat({ byId, byLocation }: RedeliveryKeys): boolean {
    if (this.recent.has(byId)) return true;

    const writer = byLocation === undefined ? undefined : this.recent.get(byLocation);
    if (byLocation === undefined || writer === undefined || writer === this.self) return false;
    this.remember(byLocation);
    return true;
  }

  private keysOf({ message, location }: FailedMessage): RedeliveryKeys {
    const { positions = "none", volatile = [] } = this.context.routeInput ?? {};
    return redeliveryKeys(message, positions !== "none" && volatile.includes("id") ? location : undefined);
  }

  private remember(key: string): void {
    this.recent.set(key, this.self);
    if (this.recent.size <= MAX_RECENT_KEYS) return;

    this.oldest ??= this.recent.keys();
    this.recent.delete(this.oldest.next().value);
  }

  /** Never rejects. */
  private async send(step: RouteStep, at: string, failures: readonly FailedMessage[], signal: AbortSignal) {
    const { route, path, clock, progressAt } = this.context;
    const { writesRecords, keepsCredentials = false, output } = this.options;
    try {
      const origin = {
        route,
        step,
        progress: progressAt?.(at),
        path,
        keepsCredentials,
        output: output?.(),
        time: clock.now(),
        redact: this.redact,
      };
      const letters = failures.map((failure) => toLetter(failure, origin));
      const outcomes = await this.publish(writesRecords ? letters.map(toLetterRecord) : letters, signal);

      // Write a skipped letter again as a record, which has its own id. MongoDB skips an id that it has, but a message can fail twice.
      const skipped = letters.filter((_, index) => outcomes?.[index]?.type === "deduplicated");
      if (skipped.length === 0 || this.options.allowsDiscarding) return outcomes;
      const ofRecords = (await this.publish(skipped.map(toLetterRecord), signal))?.values();
      return outcomes?.map((outcome) => (outcome.type === "deduplicated" ? ofRecords?.next().value : outcome));
    } catch (error) {
      return failures.map(() => failed(error));
    }
  }

  private async publish(letters: readonly Message[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const outcomes = await this.publisher.send(batchOf(letters), signal);
    assertOutcomes(outcomes, letters.length);
    return outcomes;
  }

  private settle({ error }: FailedMessage, keys: RedeliveryKeys, outcome: Outcome | undefined): Outcome {
    const { allowsDiscarding, notWritten } = this.options;
    const isDiscarded = outcome?.type === "filtered" || outcome?.type === "deduplicated";
    if (outcome?.type === "failed" || (isDiscarded && !allowsDiscarding)) {
      const cause = ("error" in outcome && outcome.error) || new Error("it discarded the letter");
      if (notWritten) return failed(notWritten(error, cause));
      return failed(coreErrors.DEAD_LETTER_FAILED({}, { cause }));
    }

    this.remember(keys.byId);
    if (keys.byLocation !== undefined) this.remember(keys.byLocation);
    return { type: "dead_lettered", error };
  }

  /** Reports a step's first failure immediately, and then the accumulated count at most once per interval. */
  private report(step: RouteStep, failures: readonly FailedMessage[]): void {
    const unreported = getOrCreate(this.unreported, step, () => ({ count: 0, first: undefined, nextWarningAt: 0 }));
    unreported.count += failures.length;
    unreported.first ??= failures[0];
    if (this.context.clock.monotonic() >= unreported.nextWarningAt) this.warn(step, unreported);
  }

  private warn(step: RouteStep, unreported: Unreported): void {
    const { count, first } = unreported;
    if (!first) return;
    const { clock, log } = this.context;
    unreported.count = 0;
    unreported.first = undefined;
    unreported.nextWarningAt = clock.monotonic() + WARNING_INTERVAL_MS;

    const fields: Record<string, string> = {};
    const stack = step === "handler" ? applicationStack(first.error) : undefined;
    const code = codeOf(first.error);
    const { file } = this.options;
    if (file) fields["hint"] = file.hint;
    if (code) fields["code"] = code;
    if (stack) fields["stack"] = this.redact(stack);

    const subject = nameMessages(first.location ?? "a message", count);
    // The others may have failed for other reasons.
    const cause = `${count > 1 ? "; the first failed with" : ""}: ${describeError(first.error)}`;
    log.warn(this.redact(`sent ${subject} to the dead letters${file ? ` in ${file.path}` : ""}${cause}`), fields);
  }
}

/** The stack of the exception that a handler threw, inside the errors with which the route has wrapped it. */
export function applicationStack(error: unknown): string | undefined {
  const innermost = isMqbError(error) ? findMqbError(error, ({ cause }) => !isMqbError(cause)) : undefined;
  const thrown = innermost?.cause ?? innermost ?? error;
  return isError(thrown) ? thrown.stack : undefined;
}
