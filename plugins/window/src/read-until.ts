import { AbortScope, describeError, kindOf, type MiddlewareContext, orAborted, type SourceBacklog } from "@mqb/sdk";
import { type BacklogProbe, MAX_COUNTED } from "@mqb/sdk/unstable";

const DEADLINE_MS = 10_000;
/** The pause after a measurement is at least this many times its duration, up to `MAX_PAUSE_MS`. */
const PAUSE_FACTOR = 10;
const MAX_PAUSE_MS = 10_000;
/** A route that asks for no rows for this long is paused, or waits for its target, and so is not reading. */
const MAX_GAP_MS = 5000;
/** A file that is being written is seldom read to its last byte. With no more left than this, it counts as caught up. */
const SMALL_BYTES = 1024 * 1024;
const MAX_SAMPLES = 256;
const UNHEALTHY_FAILURES = 3;

/** The backlog at one time. */
interface Sample {
  readonly time: number;
  /** Whether all of it is acknowledged, given a later measurement. */
  isAcked(later: SourceBacklog): boolean;
}

type Context = Pick<MiddlewareContext<unknown>, "accounting" | "clock" | "log" | "openBacklog" | "readOnly">;

/**
 * Tracks the time before which every message that reached the source has been counted, by any replica. It takes the place
 * of a watermark: it never looks at the times in messages, so an idle partition or a wrong clock of a sender cannot move it.
 */
export class ReadUntil {
  /** Unix milliseconds. It never decreases. */
  time = -Infinity;
  /** Why it cannot advance, once the probe has failed several times in a row. */
  error: string | undefined;
  private readonly graceMs: number;
  private readonly pauseMs: number;
  private readonly context: Context;
  private readonly closed = new AbortController();
  private probe: Promise<BacklogProbe | undefined> | undefined;
  private measuring: Promise<void> | undefined;
  private measureAt = -Infinity;
  private hasMeasured = false;
  private failures = 0;
  /** Oldest first. */
  private samples: Sample[] = [];
  private polledAt = -Infinity;
  /** Since when the route has been reading without knowing of a backlog. */
  private readingSince = Infinity;

  constructor(graceMs: number, pauseMs: number, context: Context) {
    this.graceMs = graceMs;
    this.pauseMs = pauseMs;
    this.context = context;
  }

  /**
   * Call it regularly while the route reads. It measures in the background.
   * @param busyMs For how long one batch has kept the route from reading, as when its dead letters hang.
   */
  poll(busyMs: number): void {
    const { clock } = this.context;
    const now = clock.monotonic();
    if (Math.max(now - this.polledAt, busyMs) > MAX_GAP_MS) this.readingSince = Infinity;
    this.polledAt = now;
    if (this.measuring || now < this.measureAt) return;

    this.measuring = this.advance(busyMs).finally(() => {
      const durationMs = clock.monotonic() - now;
      this.measureAt = now + Math.min(MAX_PAUSE_MS, Math.max(this.pauseMs / 2, durationMs * PAUSE_FACTOR));
      this.measuring = undefined;
    });
  }

  /** @returns `undefined` if the source cannot tell its backlog. */
  async measure(): Promise<SourceBacklog | undefined> {
    const { clock, openBacklog, readOnly } = this.context;
    // A dry run acknowledges nothing, so its backlog never shrinks.
    if (readOnly || !openBacklog) return undefined;

    const deadline = new AbortScope(this.closed.signal).abortAfter(clock, DEADLINE_MS);
    try {
      const probe = await orAborted((this.probe ??= openBacklog()), deadline.signal);
      const backlog = probe && (await orAborted(probe.measure(deadline.signal), deadline.signal));
      this.hasMeasured ||= backlog !== undefined;
      return backlog;
    } catch (error) {
      this.closeProbe();
      // A probe that has never worked and is refused, as for lack of a permission, would otherwise hold the rows forever.
      if (!this.hasMeasured && ["config", "permanent"].includes(kindOf(error, "connection"))) return undefined;
      throw error;
    } finally {
      deadline.release();
    }
  }

  close(): void {
    this.closed.abort();
    this.closeProbe();
  }

  private async advance(busyMs: number): Promise<void> {
    const time = this.context.clock.now();
    try {
      this.apply(time, (await this.measure()) ?? {}, busyMs);
      this.failures = 0;
      this.error = undefined;
    } catch (error) {
      this.readingSince = Infinity;
      if (++this.failures !== UNHEALTHY_FAILURES || this.closed.signal.aborted) return;
      this.error = `window sends no rows, because it cannot measure the source's backlog: ${describeError(error)}`;
      this.context.log.warn(this.error);
    }
  }

  private apply(time: number, backlog: SourceBacklog, busyMs: number): void {
    const { messages, bytes = 0, partitions } = backlog;
    const isEmpty = !partitions && (messages ?? backlog.bytes) === 0;
    const isUnknown = !partitions && messages === undefined && bytes <= SMALL_BYTES;
    const now = this.context.clock.monotonic();
    this.readingSince = isUnknown ? Math.min(this.readingSince, now) : Infinity;

    const isAcked = partitions ? passes(partitions) : this.counts(messages);
    const hasReadLongEnough = now - busyMs - this.readingSince >= this.graceMs;
    this.samples.push({ time, isAcked: isEmpty || hasReadLongEnough ? () => true : isAcked });
    const newest = this.samples.findLastIndex((sample) => sample.isAcked(backlog));
    if (newest >= 0) this.time = Math.max(this.time, this.samples[newest]!.time);
    this.samples.splice(0, newest + 1);
    // Thinning them keeps the oldest, so a route that is always hours behind still advances.
    if (this.samples.length > MAX_SAMPLES) this.samples = this.samples.filter((_, index) => index % 2 === 0);
  }

  /** A queue has passed its backlog when this process alone has acknowledged as many messages. */
  private counts(messages: number | undefined): Sample["isAcked"] {
    const { source } = this.context.accounting;
    // A probe that stops counting reports only a lower bound.
    const target = messages !== undefined && messages < MAX_COUNTED ? source.ackedMessages + messages : Infinity;
    return () => source.ackedMessages >= target;
  }

  private closeProbe(): void {
    this.probe?.then((probe) => probe?.close()).catch(() => {});
    this.probe = undefined;
  }
}

/** A log has passed its backlog when each partition is acknowledged up to its end at that time, or was cut below it. */
function passes(partitions: NonNullable<SourceBacklog["partitions"]>): Sample["isAcked"] {
  const behind = [...partitions].filter(([, { acked, end }]) => acked < end);
  return (later) =>
    later.partitions !== undefined &&
    behind.every(([name, { end }]) => {
      const now = later.partitions!.get(name);
      return !now || now.acked >= end || now.acked >= now.end;
    });
}
