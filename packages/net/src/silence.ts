import type { Agent } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type Clock, errors } from "@mqb/sdk";
import { transferredBytes } from "./transferred.ts";

const CHECK_INTERVAL_MS = 2500;
const DEFAULT_TIMEOUT_MS = 30_000;
/** A silent peer's TCP stack still accepts further requests, so only a sustained upload counts as progress. */
const MIN_UPLOAD_BYTES = 4096;

/** When a socket counts as silent, and how the error names it. */
export interface SilenceOptions {
  /** The clock of the endpoint's context. */
  readonly clock: Clock;
  /** Names the server in the error. */
  readonly target: string;
  /** Milliseconds without progress, rounded up to a multiple of 2,500. Default: 30,000. */
  readonly timeoutMs?: number | undefined;
}

/**
 * Destroys a socket with `MQB_TIMEOUT` if it awaits a response, but neither receives data nor advances an upload. Unlike a deadline
 * per request, it lets a slow transfer finish. A paused socket is exempt, and a blocked event loop does not expire the timeout.
 *
 * @example
 * const stop = watchSockets(() => (pending.length > 0 ? [socket] : []), { clock: context.clock, target: context.target });
 *
 * @param waiting Returns the sockets that await a response. Called every 2.5 seconds.
 * @param onSilence Called after each socket that was destroyed.
 * @returns The function that stops watching. Call it when the client closes.
 */
export function watchSockets(
  waiting: () => Iterable<Duplex>,
  { clock, target, timeoutMs = DEFAULT_TIMEOUT_MS }: SilenceOptions,
  onSilence?: () => void,
): () => void {
  let previous = new Map<Duplex, { received: number; total: number; silentMs: number }>();
  const check = (): void => {
    cancel = clock.timer(CHECK_INTERVAL_MS, check);
    const current: typeof previous = new Map();
    for (const socket of waiting()) {
      const { bytesRead: received = 0 } = socket as Partial<Socket>;
      const total = transferredBytes(socket);
      const last = previous.get(socket);
      const isSilent = last?.received === received && total - last.total < MIN_UPLOAD_BYTES && !socket.isPaused();
      const silentMs = isSilent ? last.silentMs + CHECK_INTERVAL_MS : 0;
      current.set(socket, { received, total, silentMs });
      if (silentMs < timeoutMs) continue;
      socket.on("error", () => {}).destroy(errors.TIMEOUT({ target, reason: `no response for ${silentMs} ms` }));
      onSilence?.();
    }
    previous = current;
  };
  let cancel = clock.timer(CHECK_INTERVAL_MS, check);
  return () => cancel();
}

/**
 * Applies {@link watchSockets} to the requests of an agent. A timeout also closes its idle sockets, which are probably dead too.
 * @returns The function that stops watching. Call it when the client closes.
 */
export function watchAgent(agent: Agent, options: SilenceOptions): () => void {
  const all = (sockets: Agent["sockets"]) => Object.values(sockets).flatMap((list) => list ?? []);
  return watchSockets(
    () => all(agent.sockets),
    options,
    () => {
      for (const socket of all(agent.freeSockets)) socket.destroy();
    },
  );
}
