import { type Clock, describeError, errors, type Logger, type MqbError } from "@mqb/sdk";
import { MAX_TIMER_MS } from "@mqb/sdk/unstable";
import * as z from "zod";

export const DEFAULT_RESPONSE_TIMEOUT_MS = 20_000;
/** The deadline of one inspection, including its connection. */
export const INSPECTION_TIMEOUT_MS = 10_000;
const TICKS_PER_PERIOD = 4;
/** 15 minutes by default. */
const MAX_UNKNOWN_PERIODS = 45;

/** The `response_timeout_ms` option of a database endpoint. */
export const responseTimeoutSchema = z.int().min(100).max(MAX_TIMER_MS).nullish().meta({
  default: DEFAULT_RESPONSE_TIMEOUT_MS,
  description:
    "How long to wait for the server before checking whether the connection is dead. The check uses a second connection. If the server is still executing the statement, mqb keeps waiting, so slow statements are not interrupted. Otherwise it reconnects.",
});

/**
 * What a server reports about a request.
 * - `executing`: it works on the request, or waits for a lock.
 * - `stalled`: it has no such request, or waits for the client to send or read data.
 * - `unknown`: it is running but cannot tell, for example at its connection limit.
 */
export type RequestState = "executing" | "stalled" | { readonly unknown: string };

export interface WatchdogOptions {
  readonly target: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly log: Pick<Logger, "warn">;
  /** Returns a number that changes with any traffic, or `undefined` unless the client is waiting for the server. */
  progress(): number | undefined;
  /** Queries the server on a new connection. Rejects if it is unreachable, and settles within `INSPECTION_TIMEOUT_MS`. */
  inspect(): Promise<RequestState>;
  /** Called at most once, with a `connection` error. It must not reject. */
  onTimeout(error: MqbError, isReachable: boolean): void | Promise<void>;
}

/**
 * Detects a request whose response will never arrive, without limiting the duration of a request.
 *
 * It samples `progress` four times per period, so a request costs nothing. It counts samples instead of measuring time,
 * because a stalled process runs its timers before it reads its sockets. After a period without progress it inspects the
 * server. Only two consecutive inspections that fail or report `stalled` are a timeout, because the response may have
 * been in transit during the first. Any progress discards the evidence.
 */
export class Watchdog {
  private readonly options: WatchdogOptions;
  private cancel: () => void = () => {};
  private isStopped = false;
  private sample: number | undefined;
  private silentTicks = 0;
  private unknownPeriods = 0;
  private isSuspect = false;

  constructor(options: WatchdogOptions) {
    this.options = options;
    this.schedule();
  }

  stop(): void {
    this.isStopped = true;
    this.cancel();
  }

  private schedule(): void {
    const { clock, timeoutMs } = this.options;
    if (!this.isStopped) this.cancel = clock.timer(timeoutMs / TICKS_PER_PERIOD, () => void this.tick());
  }

  private async tick(): Promise<void> {
    if (this.isSilent() && ++this.silentTicks >= TICKS_PER_PERIOD) {
      const state = await this.options.inspect().catch((cause: unknown) => ({ cause }));
      if (!this.isStopped && this.isSilent()) this.evaluate(state);
    }
    this.schedule();
  }

  private isSilent(): boolean {
    const sample = this.options.progress();
    if (sample !== undefined && sample === this.sample) return true;
    this.sample = sample;
    this.silentTicks = 0;
    this.unknownPeriods = 0;
    this.isSuspect = false;
    return false;
  }

  private evaluate(state: RequestState | { readonly cause: unknown }): void {
    if (state === "executing") {
      this.unknownPeriods = 0;
      this.waitAnotherPeriod();
    } else if (state !== "stalled" && "unknown" in state) this.tolerate(state.unknown);
    else if (!this.isSuspect) this.isSuspect = true;
    else if (state === "stalled") this.timeOut("the server is not executing the statement", true);
    else this.timeOut(`a new connection failed too: ${describeError(state.cause)}`, false);
  }

  private tolerate(reason: string): void {
    const { log, target, timeoutMs } = this.options;
    const problem = `cannot check whether the server is still executing the statement: ${reason}`;
    if (++this.unknownPeriods === 1)
      log.warn(`${target} has not responded; waiting up to ${MAX_UNKNOWN_PERIODS * timeoutMs} ms; ${problem}`);
    if (this.unknownPeriods >= MAX_UNKNOWN_PERIODS) this.timeOut(problem, false);
    else this.waitAnotherPeriod();
  }

  private waitAnotherPeriod(): void {
    this.silentTicks = 0;
    this.isSuspect = false;
  }

  private timeOut(finding: string, isReachable: boolean): void {
    const { target, timeoutMs } = this.options;
    this.stop();
    const reason = `no data for ${timeoutMs} ms (response_timeout_ms), and ${finding}`;
    const hint = "check the server, and any proxy or connection pooler in front of it";
    void this.options.onTimeout(errors.TIMEOUT({ target, reason }, { hint }), isReachable);
  }
}
