import { kindOf } from "@mqb/core/plugin";
import type { RowGroup, Rows } from "./rows.ts";

/**
 * The statements of one batch. Where one is refused its rows are written in halves, down to the rows that are refused by
 * themselves: the others are kept.
 */
export class Writing {
  /** By position in the batch. */
  readonly faults: Map<number, unknown> = new Map();
  /** A failure that may pass. Nothing is written behind it: what is tried again would overwrite younger values. */
  stopped: { readonly error: unknown } | undefined;
  private readonly signal: AbortSignal;

  constructor(signal: AbortSignal) {
    this.signal = signal;
  }

  async write({ groups, failed, rest }: Rows): Promise<void> {
    for (const [position, error] of failed) this.faults.set(position, error);
    for (const group of groups) {
      if ("rows" in group) await this.inHalves(group);
      else if (await this.refusalOf(group.positions, group.execute)) await this.write(group.asRows());
    }
    if (rest) await this.write(await rest());
  }

  private async inHalves({ insert, positions, rows }: RowGroup): Promise<void> {
    if (rows.length === 0) return;
    const refusal = await this.refusalOf(positions, (signal) => insert.execute(rows, signal));
    if (!refusal) return;
    if (rows.length === 1) return void this.faults.set(positions[0]!, refusal.error);
    const middle = rows.length >> 1;
    await this.inHalves({ insert, positions: positions.slice(0, middle), rows: rows.slice(0, middle) });
    await this.inHalves({ insert, positions: positions.slice(middle), rows: rows.slice(middle) });
  }

  /** Runs a statement. Undefined when its rows are dealt with: written, or failed for now. */
  private async refusalOf(
    positions: readonly number[],
    execute: (signal: AbortSignal) => Promise<void>,
  ): Promise<{ readonly error: unknown } | undefined> {
    try {
      if (this.stopped) throw this.stopped.error;
      this.signal.throwIfAborted();
      await execute(this.signal);
    } catch (error) {
      if (kindOf(error, "retryable") === "permanent") return { error };
      this.stopped = { error };
      for (const position of positions) this.faults.set(position, error);
    }
    return undefined;
  }
}
