import type { MemoryBudget } from "@mqb/net";
import type { Peer } from "./peer.ts";

const TRY_AGAIN_LATER = 1013;
/** The header and mask of a client's ping or pong. */
const CONTROL_HEADER_BYTES = 6;

/**
 * Counts the unfinished message of a client against the listener's budget, and disconnects the client if it does not fit.
 * Backpressure limits complete messages.
 */
export function meter({ socket, stream }: Peer, budget: MemoryBudget, limit: number, onDisconnect: () => void): void {
  const evict = (): void => {
    if (stream.destroyed) return;
    reservation.release();
    onDisconnect();
    socket.close(TRY_AGAIN_LATER, "the listener is receiving too much data");
    // `ws` keeps the unfinished message until the socket closes.
    socket.terminate();
  };
  const reservation = budget.reserve(limit, { evict });
  stream.prependListener("data", (chunk: Buffer) => {
    if (!reservation.grow(chunk.length)) evict();
  });
  socket.on("message", () => reservation.resize(0));
  for (const event of ["ping", "pong"]) {
    socket.on(event, (data: Buffer) => {
      reservation.resize(Math.max(0, reservation.bytes - data.length - CONTROL_HEADER_BYTES));
    });
  }
  socket.on("close", () => reservation.release());
}
