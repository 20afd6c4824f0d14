// The targets of `bridge.send`. A message passes through these layers:
//
// 1. The `beforeSend` hooks, which still run in the async context of the caller and record its trace context.
// 2. A buffer, which combines the sends that wait for the write in flight. Its limit on the delay is zero.
// 3. A `ReconnectingPublisher`. It is below the buffer, so that waiting sends keep their order across a reconnect.
// 4. The endpoint with its middlewares.

import { setMaxListeners } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { Bridge } from "@mqb/core";
import {
  AbortScope,
  batchOf,
  type Clock,
  failed,
  type Message,
  type MessageBatch,
  type Outcome,
  orAborted,
  type Publisher,
  silentLogger,
  within,
} from "@mqb/core/plugin";
import { BufferedPublisher, MAX_TIMER_MS, ReconnectingPublisher } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";
import { describeTarget, snapshot, type Target } from "./target-config.ts";

const BUFFER = { max_messages: 512, max_delay_ms: 0 };
const OPEN_TIMEOUT_MS = 10_000;
const DEFAULT_GRACE_MS = 5000;
const FLUSH_INTERVAL_MS = 50;
/** The least time for flushing a connection, and again for closing it, even if the grace period is over. */
const CLEANUP_MS = 2000;

/** Opens each target at its first use, and keeps it open until the bridge stops. */
export class Targets {
  private readonly bridge: Pick<Bridge, "openPublisher">;
  private readonly clock: Clock;
  private readonly targets = new Map<Target, Promise<Publisher>>();
  private readonly pending = new Map<AbortController, Promise<unknown>>();
  /** Aborts the attempts to connect when the grace period is over. */
  private readonly stopped = new AbortScope();
  /** The monotonic time at which the grace period ends. Once it is set, new sends fail. */
  private deadline: number | undefined;
  private closing: Promise<void> | undefined;
  /** The first failure to flush or close a connection, including one that has been replaced. */
  private closeError: Error | undefined;

  constructor(bridge: Pick<Bridge, "openPublisher">, clock: Clock) {
    this.bridge = bridge;
    this.clock = clock;
  }

  /** Returns one outcome per message, or none if all were accepted. Rejects only if `signal` aborts. */
  async send(target: Target, messages: readonly Message[], signal?: AbortSignal): Promise<readonly Outcome[]> {
    signal?.throwIfAborted();
    if (this.deadline !== undefined) return messages.map(() => failed(errors.STOPPED({})));

    // Applications pass one signal to many overlapping calls. Each call removes its listener, so that is not a leak.
    if (signal) setMaxListeners(0, signal);
    const call = new AbortScope(signal);

    try {
      const sending = this.get(target).then((publisher) => publisher.send(batchOf(messages), call.signal));
      const outcomes = orAborted(sending, call.signal);
      this.pending.set(call, outcomes);
      return (await outcomes) ?? [];
    } catch (error) {
      signal?.throwIfAborted();
      return messages.map(() => failed(error));
    } finally {
      this.pending.delete(call);
      call.release();
    }
  }

  /**
   * Accepts sends until `routesStopped` settles. Then waits up to `graceMs` for the pending ones, and closes all targets.
   * @throws If messages that a target has accepted may not be durable.
   */
  closeAfter(routesStopped: Promise<unknown>, graceMs = DEFAULT_GRACE_MS): Promise<void> {
    return (this.closing ??= this.close(Promise.allSettled([routesStopped]), Math.min(graceMs, MAX_TIMER_MS)));
  }

  private get(target: Target): Promise<Publisher> {
    const config = snapshot(target) as Target;
    for (const [known, publisher] of this.targets) if (isDeepStrictEqual(known, config)) return publisher;

    const opening = this.open(config);
    this.targets.set(config, opening);
    opening.catch(() => this.targets.delete(config));
    return opening;
  }

  private async open(target: Target): Promise<Publisher> {
    // In a route, an empty output discards its messages. Here it is probably an unset variable.
    if (Object.keys(target ?? {}).every((key) => key === "middlewares")) throw errors.NO_TARGET({});

    const { clock } = this;
    const beforeSend = new Map<string, (batch: MessageBatch) => MessageBatch>();
    const open = () => this.connect(target, beforeSend);
    const first = await open();

    // Each caller gets the error of a fresh attempt, so there is nothing to log.
    const options = { open, path: describeTarget(target), clock, log: silentLogger, retryIntervalMs: 0 };
    const connection = new ReconnectingPublisher(options, first);

    // A slow reply must not delay other requests, and the target's own `buffer` has to see every waiting send.
    const sendsDirectly = first.replies || first.unsafeCombinesSends;
    const publisher = sendsDirectly ? connection : new BufferedPublisher(connection, BUFFER, clock);

    let flushing: Promise<void> | undefined;
    return {
      send(batch, signal) {
        signal.throwIfAborted();
        let prepared = batch;
        for (const prepare of beforeSend.values()) prepared = prepare(prepared);
        return publisher.send(prepared, signal);
      },
      flush: () => (flushing ??= connection.flush().finally(() => (flushing = undefined))),
      close: () => publisher.close(),
    };
  }

  /** Opens one connection, which flushes before it closes. */
  private async connect(target: Target, beforeSend: Map<string, (batch: MessageBatch) => MessageBatch>) {
    const timeout = () => errors.OPEN_TIMEOUT({ ms: OPEN_TIMEOUT_MS });
    const scope = new AbortScope(this.stopped.signal).abortAfter(this.clock, OPEN_TIMEOUT_MS, timeout);
    const { signal } = scope;
    const sink = await this.bridge.openPublisher(target, { signal, beforeSend }).finally(() => scope.release());

    const close = async (): Promise<void> => {
      await this.cleanUp(target, "flush", async () => await sink.flush?.());
      await this.cleanUp(target, "close", () => sink.close());
    };
    return { ...sink, close };
  }

  private async cleanUp(target: Target, step: string, run: () => Promise<void>): Promise<void> {
    const ms = Math.max(CLEANUP_MS, (this.deadline ?? 0) - this.clock.monotonic());
    try {
      if (!(await within(this.clock, ms, run()))) this.recordFailure(target, `${step} in time`);
    } catch (cause) {
      this.recordFailure(target, step, { cause });
    }
  }

  private recordFailure(target: Target, step: string, options?: { readonly cause: unknown }): void {
    this.closeError ??= errors.NOT_FLUSHED({ target: describeTarget(target), step }, options);
  }

  private async close(routesStopped: Promise<unknown>, graceMs: number): Promise<void> {
    const { clock, pending } = this;
    await this.flushUntil(routesStopped);

    this.deadline = clock.monotonic() + graceMs;
    await this.flushUntil(within(clock, graceMs, Promise.allSettled(pending.values())));

    const abandoned = errors.ABANDONED({ ms: graceMs });
    for (const call of [...pending.keys(), this.stopped]) call.abort(abandoned);

    await Promise.allSettled([...this.targets.values()].map(async (opening) => await (await opening).close()));
    if (this.closeError) throw this.closeError;
  }

  /** A middleware such as `buffer` may hold a send until more arrive, which they no longer will. Flushing releases it. */
  private async flushUntil(done: Promise<unknown>): Promise<void> {
    while (!(await within(this.clock, FLUSH_INTERVAL_MS, done))) {
      if (this.pending.size === 0) continue;

      for (const [target, opening] of this.targets) {
        const onFailure = (cause: unknown): void => this.recordFailure(target, "flush", { cause });
        opening.then((publisher) => publisher.flush?.().catch(onFailure)).catch(() => {});
      }
    }
  }
}
