import { DEDUPLICATED, kindOf, type MessageBatch, type Outcome } from "@mqb/sdk";
import type { ByteGroup, RowBuilder, RowGroup, Rows } from "./rows.ts";

/** Writes a batch and records its failures and results in `attempt`. May throw only before it has written anything. */
export type BatchWriter = (batch: MessageBatch, attempt: Attempt) => Promise<void>;

export function rowWriter(rows: RowBuilder): BatchWriter {
  return async (batch, attempt) => attempt.writeRows(await rows.build(batch, attempt.verifySchema));
}

/** One attempt to write a batch with one version of the schema. */
export class Attempt {
  /** Errors by batch index. */
  readonly failures: Map<number, unknown> = new Map();
  /** Lookup results and duplicates by batch index. */
  readonly results: Map<number, Outcome> = new Map();
  readonly signal: AbortSignal;
  /** Throws if the schema has changed. Queries the database at most once per attempt. */
  readonly verifySchema: () => Promise<void>;
  /** The first failure not caused by a message. Nothing is written after it, or a retry would overwrite newer values. */
  stopped: { readonly error: unknown } | undefined;
  private readonly reclassify: (error: unknown) => unknown;
  private readonly notAttempted: (() => unknown) | undefined;
  /** With `notAttempted`: the lowest index of a rejected message. */
  private firstRejected = Infinity;

  /** @param notAttempted If set, the messages after a rejected one are not written, and fail with this error. */
  constructor(
    signal: AbortSignal,
    verifySchema: () => Promise<void>,
    reclassify: (error: unknown) => unknown,
    notAttempted?: () => unknown,
  ) {
    let verified: Promise<void> | undefined;
    this.signal = signal;
    this.notAttempted = notAttempted;
    this.reclassify = reclassify;
    this.verifySchema = () => (verified ??= verifySchema());
  }

  /** Fails messages. A permanent error is final only if the schema is current and a migration is not its cause. */
  async fail(positions: readonly number[], error: unknown): Promise<void> {
    if (!isPermanent(error)) this.stopped ??= { error };
    if (!this.stopped) await this.verifySchema().catch((cause: unknown) => (this.stopped = { error: cause }));
    if (!this.stopped && !isPermanent(this.reclassify(error))) this.stopped = { error };
    for (const position of positions) this.failures.set(position, this.stopped ? this.stopped.error : error);
    if (this.notAttempted && !this.stopped) this.firstRejected = Math.min(this.firstRejected, ...positions);
  }

  /**
   * Records that a statement for these messages skipped `count` duplicates. Servers do not report which rows they
   * skipped, so the count is attributed to the first ones, as after a redelivery.
   */
  skipDuplicates(positions: readonly number[], count: number): void {
    for (const position of positions.slice(0, count)) this.results.set(position, DEDUPLICATED);
  }

  /** Runs an atomic operation on `items`. If it is rejected, retries each half in order to isolate the invalid items. */
  async bisect<T>(
    positions: readonly number[],
    items: readonly T[],
    execute: (items: readonly T[], positions: readonly number[]) => Promise<void>,
  ): Promise<void> {
    if (items.length === 0) return;
    if (this.followsRejection(positions)) {
      const end = positions.findIndex((position) => position > this.firstRejected);
      const error = this.notAttempted!();
      for (const position of positions.slice(end)) this.failures.set(position, error);
      return this.bisect(positions.slice(0, end), items.slice(0, end), execute);
    }
    const rejection = await this.run(positions, () => execute(items, positions));
    if (!rejection) return;
    if (items.length === 1) return this.fail(positions, rejection.error);
    const middle = items.length >> 1;
    await this.bisect(positions.slice(0, middle), items.slice(0, middle), execute);
    await this.bisect(positions.slice(middle), items.slice(middle), execute);
  }

  async writeRows({ groups, failed, rest }: Rows): Promise<void> {
    for (const [position, error] of failed) await this.fail([position], error);
    for (const group of groups) await ("rows" in group ? this.writeValues(group) : this.writeBytes(group));
    if (rest) await this.writeRows(await rest());
  }

  private writeValues({ insert, positions, rows }: RowGroup): Promise<void> {
    return this.bisect(positions, rows, async (part, at) => {
      this.skipDuplicates(at, (await insert.execute(part, this.signal)) ?? 0);
    });
  }

  private async writeBytes({ positions, execute, asRows }: ByteGroup): Promise<void> {
    const write = async () => this.skipDuplicates(positions, (await execute(this.signal)) ?? 0);
    if (this.followsRejection(positions) || (await this.run(positions, write))) await this.writeRows(asRows());
  }

  private followsRejection(positions: readonly number[]): boolean {
    return (positions.at(-1) ?? -1) > this.firstRejected;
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
