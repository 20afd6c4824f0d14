import { kindOf, type Message, type MessageBatch } from "@mqb/sdk";
import type { RowBuilder, Rows } from "./rows.ts";

/** Writes a batch and records its failures and replies in `attempt`. May throw only before it has written anything. */
export type BatchWriter = (batch: MessageBatch, attempt: Attempt) => Promise<void>;

export function rowWriter(rows: RowBuilder): BatchWriter {
  return async (batch, attempt) => attempt.writeRows(await rows.build(batch, attempt.verifySchema));
}

/** One attempt to write a batch with one version of the schema. */
export class Attempt {
  /** Errors by batch index. */
  readonly failures: Map<number, unknown> = new Map();
  /** Lookup results by batch index. */
  readonly replies: Map<number, Message> = new Map();
  readonly signal: AbortSignal;
  /** Throws if the schema has changed. Queries the database at most once per attempt. */
  readonly verifySchema: () => Promise<void>;
  /** The first failure not caused by a message. Nothing is written after it, or a retry would overwrite newer values. */
  stopped: { readonly error: unknown } | undefined;
  private readonly reclassify: (error: unknown) => unknown;

  constructor(signal: AbortSignal, verifySchema: () => Promise<void>, reclassify: (error: unknown) => unknown) {
    let verified: Promise<void> | undefined;
    this.signal = signal;
    this.reclassify = reclassify;
    this.verifySchema = () => (verified ??= verifySchema());
  }

  /** Fails messages. A permanent error is final only if the schema is current and a migration is not its cause. */
  async fail(positions: readonly number[], error: unknown): Promise<void> {
    if (!isPermanent(error)) this.stopped ??= { error };
    if (!this.stopped) await this.verifySchema().catch((cause: unknown) => (this.stopped = { error: cause }));
    if (!this.stopped && !isPermanent(this.reclassify(error))) this.stopped = { error };
    for (const position of positions) this.failures.set(position, this.stopped ? this.stopped.error : error);
  }

  /** Runs an atomic operation on `items`. If it is rejected, retries each half in order to isolate the invalid items. */
  async bisect<T>(
    positions: readonly number[],
    items: readonly T[],
    execute: (items: readonly T[], positions: readonly number[]) => Promise<void>,
  ): Promise<void> {
    if (items.length === 0) return;
    const rejection = await this.run(positions, () => execute(items, positions));
    if (!rejection) return;
    if (items.length === 1) return this.fail(positions, rejection.error);
    const middle = items.length >> 1;
    await this.bisect(positions.slice(0, middle), items.slice(0, middle), execute);
    await this.bisect(positions.slice(middle), items.slice(middle), execute);
  }

  async writeRows({ groups, failed, rest }: Rows): Promise<void> {
    const { signal } = this;
    for (const [position, error] of failed) await this.fail([position], error);
    for (const group of groups) {
      if ("rows" in group) await this.bisect(group.positions, group.rows, (rows) => group.insert.execute(rows, signal));
      else if (await this.run(group.positions, () => group.execute(signal))) await this.writeRows(group.asRows());
    }
    if (rest) await this.writeRows(await rest());
  }

  /** Returns a permanent error to the caller and records any other. */
  private async run(
    positions: readonly number[],
    execute: () => Promise<void>,
  ): Promise<{ readonly error: unknown } | undefined> {
    try {
      if (this.stopped) throw this.stopped.error;
      this.signal.throwIfAborted();
      await execute();
    } catch (error) {
      if (!this.stopped && isPermanent(error)) return { error };
      await this.fail(positions, error);
    }
    return undefined;
  }
}

function isPermanent(error: unknown): boolean {
  return kindOf(error, "retryable") === "permanent";
}
