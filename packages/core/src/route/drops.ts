import { getOrCreate } from "../bridge/get-or-create.ts";
import type { Logger } from "../contract/log.ts";
import { codeOf, describeError } from "../errors/mqb-error.ts";

/** The number of messages dropped or rejected with one error code. */
export interface DropCount {
  readonly code: string;
  readonly count: number;
  /** The error message of the first occurrence. */
  readonly cause: string;
  /** The configuration asks to drop these messages (`on_error: drop`), so they do not fail a drain. */
  readonly tolerated?: true;
}

export interface DropOptions {
  /** Set to `false` if the caller logs the failure itself. */
  readonly log?: boolean;
  /** Set if the user explicitly configured the drop. See {@link DropCount.tolerated}. */
  readonly tolerated?: boolean;
  /** The message is not invalid, but its source cannot take it back. */
  readonly isLost?: boolean;
  /** The origin of the first message, from `MessageBatch.locate`. */
  readonly location?: string | undefined;
}

const UNKNOWN = "MQB_UNKNOWN";
const LOGGED_PER_CODE = 10;

/** Counts and logs failed messages. Logging is capped per error code, so that one cause cannot hide the others. */
export class Drops {
  lastCause: string | undefined;
  private readonly byCode = new Map<string, { count: number; times: number; cause: string; tolerated: boolean }>();
  private readonly nacks = new Map<string, { times: number }>();
  private readonly log: Logger;

  constructor(log: Logger) {
    this.log = log;
  }

  /** Records permanently failed messages. `id` identifies the first one. */
  add(id: string, error: unknown, count = 1, options: DropOptions = {}): void {
    const { log = true, tolerated = false, isLost = false, location } = options;
    const cause = describeError(error) + (location === undefined ? "" : ` (${location})`);
    const entry = getOrCreate(this.byCode, codeOf(error) ?? UNKNOWN, () => ({ count: 0, times: 0, cause, tolerated }));
    entry.count += count;
    entry.tolerated &&= tolerated;
    this.lastCause = cause;
    if (!log) return;
    entry.times += 1;
    const subject = count === 1 ? `message ${id}` : `${count} messages, the first of them ${id},`;
    const reason = isLost ? "because the source cannot redeliver" : "due to non-retryable error";
    this.write("error", `Dropping ${subject} ${reason}: ${cause}`, error, entry.times);
  }

  /** Logs the nacked messages of one batch. */
  logNack(count: number, id: string, error: unknown): void {
    const entry = getOrCreate(this.nacks, codeOf(error) ?? UNKNOWN, () => ({ times: 0 }));
    entry.times += 1;
    const subject = count === 1 ? `Message ${id} goes` : `${count} messages, the first of them ${id}, go`;
    this.write("warn", `${subject} back to the source: ${describeError(error)}`, error, entry.times);
  }

  list(): DropCount[] {
    return [...this.byCode].map(([code, { count, cause, tolerated }]) => ({
      code,
      count,
      cause,
      ...(tolerated && { tolerated }),
    }));
  }

  private write(level: "warn" | "error", text: string, error: unknown, times: number): void {
    if (times > LOGGED_PER_CODE) return;
    const last = times === LOGGED_PER_CODE ? " (further occurrences are not logged)" : "";
    const hint = times === 1 && (error as { hint?: unknown } | undefined)?.hint;
    const fields = { code: codeOf(error) ?? UNKNOWN, error };
    this.log[level](text + last, typeof hint === "string" ? { hint, ...fields } : fields);
  }
}
