import { closeEndpoint } from "../bridge/close.ts";
import { openBacklog } from "../bridge/open.ts";
import { AbortScope, orAborted } from "../contract/abort.ts";
import type { BacklogProbe, SourceBacklog } from "../contract/backlog.ts";
import { describeError } from "../errors/mqb-error.ts";
import type { ConnectionSettings } from "./connection.ts";

const DEADLINE_MS = 10_000;
/** The pause after a measurement is at least `MIN_PAUSE_MS`, and `PAUSE_FACTOR` times its duration up to `MAX_PAUSE_MS`. */
const MIN_PAUSE_MS = 1000;
const PAUSE_FACTOR = 20;
const MAX_PAUSE_MS = 15_000;
/** A probe is closed, and its result discarded, if it is not used for this long. Longer than usual scrape intervals. */
const IDLE_MS = 150_000;

type Settings = Pick<ConnectionSettings, "plan" | "bridge" | "sessions">;

/** Owns the backlog probe of a route's input, independently of the route's connection. It measures only on request. */
export class BacklogPoller {
  /** The latest result, unless that measurement failed. */
  latest: SourceBacklog | undefined;
  private readonly settings: Settings;
  private readonly onMeasured: (backlog: SourceBacklog) => void;
  private readonly ended = new AbortController();
  private open: { readonly probe: Promise<BacklogProbe | undefined>; readonly lifetime: AbortScope } | undefined;
  private measuring: Promise<void> | undefined;
  private nextAt = -Infinity;
  private cancelIdle: (() => void) | undefined;

  constructor(settings: Settings, onMeasured: BacklogPoller["onMeasured"]) {
    this.settings = settings;
    this.onMeasured = onMeasured;
  }

  /** Resolves when `latest` is as recent as the rate limit allows. Never rejects. */
  refresh(): Promise<void> {
    const { plan, bridge } = this.settings;
    const isDue = !this.ended.signal.aborted && bridge.clock.monotonic() >= this.nextAt;
    if (isDue && plan.input.definition.openBacklog)
      this.measuring ??= this.measure().finally(() => {
        this.measuring = undefined;
      });
    return this.measuring ?? Promise.resolve();
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.ended.abort();
    await this.measuring;
    await this.release();
  }

  private async measure(): Promise<void> {
    const { plan, bridge, sessions } = this.settings;
    const { clock, log } = bridge;
    const startedAt = clock.monotonic();
    // The time to connect says nothing about the cost of a measurement.
    const factor = this.open ? PAUSE_FACTOR : 0;
    this.cancelIdle?.();
    const deadline = new AbortScope(this.ended.signal).abortAfter(clock, DEADLINE_MS);
    try {
      if (!this.open) {
        const lifetime = new AbortScope();
        this.open = { lifetime, probe: openBacklog(plan, bridge, sessions, lifetime.signal) };
      }
      const probe = await orAborted(this.open.probe, deadline.signal);
      this.latest = probe && (await orAborted(probe.measure(deadline.signal), deadline.signal));
      if (this.latest) this.onMeasured(this.latest);
      this.cancelIdle = clock.timer(IDLE_MS, () => void this.release());
    } catch (error) {
      log.debug(`route ${plan.name}: cannot measure the backlog: ${describeError(error)}`, { route: plan.name });
      await this.release();
    } finally {
      deadline.release();
    }
    const now = clock.monotonic();
    this.nextAt = now + Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, (now - startedAt) * factor));
  }

  private async release(): Promise<void> {
    const { open } = this;
    const { plan, bridge } = this.settings;
    this.cancelIdle?.();
    this.open = this.latest = undefined;
    if (!open) return;
    open.lifetime.abort();
    const close = async (): Promise<void> => await (await open.probe.catch(() => undefined))?.close();
    await closeEndpoint({ close }, "backlog probe", { route: plan.name, bridge });
  }
}
