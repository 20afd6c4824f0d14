import { type Clock, kindOf, type Logger, sleep } from "@mqb/core/plugin";
import type { Positions } from "../checkpoint/checkpoint-table.ts";
import type { CursorPlace } from "../checkpoint/open.ts";
import { writeStored } from "../checkpoint/position.ts";

/** So long what cannot store a position is given time, and so often it is tried. Rows behind it wait, or all of them could come again. */
const PATIENCE_MS = 10_000;
const RETRY_MS = 250;

/** Keeps the position of a cursor in the session, and where the configuration names a place, there. */
export class Saver {
  /** The last value that was acked without a gap before it. */
  acked: string | undefined;
  /** The last one that was stored. */
  saved: string | undefined;
  private readonly kind: "int" | "str";
  private readonly session: Map<string, unknown>;
  private readonly stored: { readonly place: CursorPlace; readonly positions: Positions } | undefined;
  private readonly clock: Clock;
  private readonly log: Logger;
  private readonly closing = new AbortController();
  /** Since when nothing could be stored. */
  private failingSince: number | undefined;

  constructor(setup: {
    readonly kind: "int" | "str";
    readonly acked: string | undefined;
    readonly session: Map<string, unknown>;
    readonly stored: { readonly place: CursorPlace; readonly positions: Positions } | undefined;
    readonly clock: Clock;
    readonly log: Logger;
  }) {
    this.kind = setup.kind;
    this.acked = setup.acked;
    this.session = setup.session;
    this.stored = setup.stored;
    this.clock = setup.clock;
    this.log = setup.log;
  }

  /**
   * Rows up to this value were acked. Resolves when it is stored, or a later one: what cannot store it for a moment is tried again.
   * A position that cannot be stored after that is said, and costs rows that are read again.
   */
  async save(value: string): Promise<void> {
    this.acked = value;
    this.session.set(SESSION, value);
    if (!this.stored) return;
    for (let latest = value; ; latest = this.acked) {
      try {
        await this.write(latest);
        return;
      } catch (error) {
        if (await this.isWorthAnother(error)) continue;
        const { source } = this.stored.place;
        this.log.warn(`the position of ${source} was not stored: after a restart rows come again`, { error });
        return;
      }
    }
  }

  async close(): Promise<void> {
    this.closing.abort();
    await this.stored?.positions.close();
  }

  private async write(value: string): Promise<void> {
    const { place, positions } = this.stored!;
    await positions.write(place.key, writeStored({ kind: this.kind, value }, place.source, this.clock.now()));
    this.saved = value;
    this.failingSince = undefined;
  }

  private async isWorthAnother(error: unknown): Promise<boolean> {
    const kind = kindOf(error, "retryable");
    if (kind === "permanent" || kind === "config") return false;
    const now = this.clock.monotonic();
    this.failingSince ??= now;
    return now - this.failingSince < PATIENCE_MS && sleep(this.clock, RETRY_MS, this.closing.signal);
  }
}

/** Where a source without a stored position remembers how far it was acked. */
export const SESSION = "sqlx position";
