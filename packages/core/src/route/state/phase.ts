import type { Verdict } from "../../contract/failures.ts";
import type { HealthMonitor } from "../status/health.ts";
import type { Assignments } from "./assignment.ts";

/** Why a connection ends. */
export type ConnectionEnd =
  | { readonly reason: "drained" | "limit" | "stopped" }
  /** The source has finished, or the sink accepts no more (a closed pipe). Not a failure. */
  | { readonly reason: "end"; readonly error: unknown }
  /** After `connection` the route reconnects. After `failed` it does not. */
  | { readonly reason: "connection" | "failed"; readonly error: unknown };

/** A verdict on a message that ends its connection or its route. */
export interface Ending {
  readonly route: Exclude<Verdict["route"], "continue">;
  readonly error: unknown;
}

export interface PhaseSettings {
  readonly assignments: Assignments;
  readonly health: HealthMonitor;
  readonly inFlight: { readonly batches: number };
  /** Called once, on entering `stopping`. */
  onStopping(end: ConnectionEnd): void;
  /** Called once, on entering `done`. The end may have become a failure since `onStopping`. */
  onDone(end: ConnectionEnd): void;
}

type State =
  | { readonly name: "running" | "flushing"; readonly end?: undefined }
  | { readonly name: "stopping" | "settling" | "done"; readonly end: ConnectionEnd };

const END_REASONS = { reconnect: "connection", fail: "failed", end: "end" } as const;

/**
 * How far a connection is on its way from running to done, and why it ends. Any stage may end it, and the pump observes that.
 *
 * running ⇄ flushing → stopping → settling → done
 * - `flushing`: nothing can be read until the batches in flight have settled, so the sink must not wait for more.
 * - `stopping`: the end is decided, and a `receive` may still be pending.
 * - `settling`: nothing more is received, and the batches in flight finish.
 * - `done`: late results are ignored.
 *
 * Invariants:
 * - The first end wins, with two exceptions. A verdict that fails the route replaces the reason `end`, and a failure to store
 *   accepted messages replaces any orderly end.
 * - `done` is reached with batches in flight only through `finish`.
 */
export class Phase {
  /** A verdict has ended the connection, so nothing more may be written. */
  hasSinkFailed = false;
  private readonly settings: PhaseSettings;
  private state: State = { name: "running" };

  constructor(settings: PhaseSettings) {
    this.settings = settings;
  }

  get isRunning(): boolean {
    return this.state.name === "running";
  }

  /** True from `stopping` on. */
  get isEnding(): boolean {
    return this.state.end !== undefined;
  }

  get isDone(): boolean {
    return this.state.name === "done";
  }

  /** Whether a sink that collects messages must write them now, because no further batch will arrive. */
  get needsFlush(): boolean {
    const { name, end } = this.state;
    return end ? !isFailure(end) : name === "flushing";
  }

  /** Whether the route will read again, on this connection or after a reconnect. */
  get readsAgain(): boolean {
    const { end } = this.state;
    return !end || end.reason === "connection";
  }

  /** Moves between `running` and `flushing`. Does nothing once the connection is ending. */
  setFlushing(isFlushing: boolean): void {
    if (!this.isEnding) this.state = { name: isFlushing ? "flushing" : "running" };
  }

  /**
   * Ends the connection: nothing more is read, no new work starts, and the batches in flight settle. The pump's stop sequence
   * runs before the first call returns, so the pending `receive` is aborted by then.
   * @param finishMs See `Assignments.stop`.
   */
  end(end: ConnectionEnd, finishMs?: number): void {
    // The messages that were received stay assigned if the source has merely finished. If the route fails at one message, the
    // earlier ones are all finished.
    if (end.reason !== "end") this.settings.assignments.stop(end.reason === "failed", finishMs);
    if (this.isEnding) return;

    this.state = { name: "stopping", end };
    this.settings.onStopping(end);
  }

  /** Ends the connection because of the verdict on a message. No later batch is written. */
  failSink({ route, error }: Ending): void {
    if (this.hasSinkFailed || this.isDone) return;
    const { health, assignments } = this.settings;

    this.hasSinkFailed = true;
    if (route !== "end") health.deliveryFailed(error);
    assignments.current.halt();

    // The end of the source must not hide that its last messages have failed.
    if (route === "fail" && this.state.end?.reason === "end") this.replaceEnd(error);
    this.end({ reason: END_REASONS[route], error });
  }

  /**
   * Like `failSink`, for messages that the sink had accepted and then could not store. It turns any orderly end into a
   * failure.
   */
  failStorage(ending: Ending): void {
    const { end } = this.state;
    if (end && !isFailure(end) && !this.isDone) this.replaceEnd(ending.error);
    this.failSink(ending);
  }

  /** Records that the last `receive` has returned, or is no longer awaited. */
  readerFinished(): void {
    if (this.state.name === "stopping") this.state = { name: "settling", end: this.state.end };
    this.finishIfSettled();
  }

  finishIfSettled(): void {
    if (this.state.name === "settling" && this.settings.inFlight.batches === 0) this.finish();
  }

  /** Moves an ending connection to `done`, which abandons any batches that are still in flight. */
  finish(): void {
    const { end } = this.state;
    if (!end || this.isDone) return;

    this.state = { name: "done", end };
    this.settings.onDone(end);
  }

  private replaceEnd(error: unknown): void {
    if (this.state.end) this.state = { name: this.state.name, end: { reason: "failed", error } };
  }
}

export function isFailure(end: ConnectionEnd): end is Extract<ConnectionEnd, { reason: "connection" | "failed" }> {
  return end.reason === "connection" || end.reason === "failed";
}
