import type { Clock, InputCapabilities } from "@mqb/sdk";
import { DEFAULT_BATCH_CONCURRENCY, type HttpConfig } from "../config.ts";

/** A slower response may have waited in the server's queue, which more requests would only lengthen. */
const MAX_FAST_MS = 1000;
const FAST_SHARE_OF_TIMEOUT = 0.1;
/** How long the limit stays at its minimum after a failure. Most rate limits count requests per minute. */
const HOLD_MS = 60_000;

export interface ConcurrencySettings {
  /** The requests of each batch that are always allowed. */
  readonly min: number;
  /** The most requests that all batches share while the server keeps up. */
  readonly max: number;
  readonly timeoutMs: number;
  readonly clock: Pick<Clock, "monotonic">;
}

/** The limit never rises for change events, which would overtake each other more often, or from 1, which preserves ordering. */
export function concurrencyRange(
  config: HttpConfig,
  input: InputCapabilities | undefined,
): Pick<ConcurrencySettings, "min" | "max"> {
  const min = config.batch_concurrency ?? (input?.keepsOrder ? 1 : DEFAULT_BATCH_CONCURRENCY);
  const isFixed = min === 1 || input?.changes;
  return { min, max: isFixed ? min : Math.max(min, config.adaptive_concurrency ?? min) };
}

/**
 * Adapts the number of requests in flight to the server. Each fast response raises the limit by one, which doubles it in every
 * round trip, and each slow one lowers it by one. A failure resets it, so a server that throttles gets only the minimum.
 */
export class ConcurrencyLimit {
  private readonly settings: ConcurrencySettings;
  private readonly fastMs: number;
  private limit: number;
  private heldUntil = Number.NEGATIVE_INFINITY;

  constructor(settings: ConcurrencySettings) {
    this.settings = settings;
    this.fastMs = Math.min(MAX_FAST_MS, settings.timeoutMs * FAST_SHARE_OF_TIMEOUT);
    this.limit = settings.min;
  }

  /** The limit for one of `batches` that are being sent at the same time. */
  perBatch(batches: number): number {
    return Math.max(this.settings.min, Math.floor(this.limit / batches));
  }

  /** @param startedAt The monotonic time of the request. */
  succeeded(startedAt: number): void {
    const { min, max, clock } = this.settings;
    const now = clock.monotonic();
    if (now - startedAt > this.fastMs) this.limit = Math.max(min, this.limit - 1);
    else if (now >= this.heldUntil) this.limit = Math.min(max, this.limit + 1);
  }

  /** Call it for a failure that is not the fault of its message. */
  failed(): void {
    this.limit = this.settings.min;
    this.heldUntil = this.settings.clock.monotonic() + HOLD_MS;
  }
}
