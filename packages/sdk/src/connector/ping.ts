import type { Clock } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

const INTERVAL_MS = 5000;
const DEFAULT_TIMEOUT_MS = 30_000;

interface PingSettings {
  readonly clock: Clock;
  readonly target: string;
  readonly timeoutMs: number | undefined;
}

/**
 * Pings until the first failure. The timeout counts intervals, so that a blocked event loop or a suspended process does not
 * expire it before the response is read.
 * @returns The function that stops the pings.
 */
export function startPings(
  ping: () => Promise<unknown>,
  { clock, target, timeoutMs = DEFAULT_TIMEOUT_MS }: PingSettings,
  onFailure: (error: unknown) => void,
): () => void {
  /** Set while a ping is pending. */
  let waitedMs: number | undefined;
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
    cancel();
  };
  const fail = (error: unknown): void => {
    if (isStopped) return;
    stop();
    onFailure(error);
  };
  const tick = (): void => {
    cancel = clock.timer(INTERVAL_MS, tick);
    if (waitedMs === undefined) {
      waitedMs = 0;
      ping().then(() => (waitedMs = undefined), fail);
      return;
    }
    waitedMs += INTERVAL_MS;
    if (waitedMs >= timeoutMs) fail(errors.TIMEOUT({ target, reason: `no response to a ping for ${waitedMs} ms` }));
  };
  let cancel = clock.timer(INTERVAL_MS, tick);
  return stop;
}
