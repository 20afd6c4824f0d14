import { bisect } from "@mqb/core/plugin";
import { DEDUPLICATED, kindOf, type MessageBatch, type Outcome } from "@mqb/sdk";
import { type BulkGroup, positionsOf, type RowBuilder, type RowGroup, type Rows } from "./rows/rows.ts";

/**
 * A rejected bulk write is repeated in parts of this many rows, and only a rejected part is halved. Halving the whole
 * batch would send most of its rows several times.
 */
const RETRY_ROWS = 128;

/** Writes a batch and records its failures and results in `attempt`. May throw only before it has written anything. */
export type BatchWriter = (batch: MessageBatch, attempt: Attempt) => Promise<void>;

export function rowWriter(rows: RowBuilder): BatchWriter {
  return async (batch, attempt) => attempt.writeRows(await rows.build(batch, attempt.verifySchema));
}

/**
 * One attempt to write a batch with one version of the schema. It writes until `stopped` is set, and then fails every
 * remaining message with that error. A message is in `failures` or in `results`, or else it was accepted. If the route
 * stops at a failure, no message after `firstRejected` is written.
 */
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

  /** Runs an atomic operation on `items`, and isolates the invalid ones if it is rejected. */
  write<T>(
    positions: readonly number[],
    items: readonly T[],
    execute: (items: readonly T[], positions: readonly number[]) => Promise<void>,
  ): Promise<void> {
    return bisect(items, positions, {
      write: (part, at) => this.run(at, () => execute(part, at)),
      reject: (position, error) => this.fail([position], error),
      stopIndex: () => this.firstRejected,
      skip: (skipped) => {
        const error = this.notAttempted!();
        for (const position of skipped) this.failures.set(position, error);
      },
    });
  }

  /** Runs an atomic operation for a whole batch. Returns `false` if it is rejected, which fails no message. */
  async writeWhole(batch: MessageBatch, execute: () => Promise<void>): Promise<boolean> {
    return (await this.run(positionsOf(batch), execute)) === undefined;
  }

  /** @param maxRows Limits the statements for encoded rows. */
  async writeRows({ groups, failed }: Rows, maxRows = Infinity): Promise<void> {
    for (const [position, error] of failed) await this.fail([position], error);
    for (const group of groups) await ("rows" in group ? this.writeValues(group, maxRows) : this.writeBulk(group));
  }

  private async writeValues({ insert, positions, rows }: RowGroup, maxRows: number): Promise<void> {
    const execute = async (part: RowGroup["rows"], at: readonly number[]): Promise<void> => {
      this.skipDuplicates(at, (await insert.execute(part, this.signal)) ?? 0);
    };
    for (let start = 0; start < rows.length; start += maxRows)
      await this.write(positions.slice(start, start + maxRows), rows.slice(start, start + maxRows), execute);
  }

  private async writeBulk({ writer, positions, asRows }: BulkGroup): Promise<void> {
    const write = async () => this.skipDuplicates(positions, (await writer.execute(this.signal)) ?? 0);
    const followsRejection = (positions.at(-1) ?? -1) > this.firstRejected;
    if (followsRejection || (await this.run(positions, write))) await this.writeRows(asRows(), RETRY_ROWS);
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
