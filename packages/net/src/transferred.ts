import type { Duplex } from "node:stream";

interface SocketCounters {
  readonly bytesRead?: number;
  readonly bytesWritten?: number;
  readonly _handle?: { readonly bytesWritten?: number; readonly writeQueueSize?: number } | null;
}

/**
 * Counts the bytes that a socket has received and sent. Only Node's private handle shows the progress of a single large
 * write; without it, only completed writes count.
 */
export function transferredBytes(stream: Duplex): number {
  const { bytesRead = 0, bytesWritten = 0, writableLength, _handle: handle } = stream as Duplex & SocketCounters;
  const { bytesWritten: submitted, writeQueueSize: queued } = handle ?? {};
  return (
    bytesRead + (submitted === undefined || queued === undefined ? bytesWritten - writableLength : submitted - queued)
  );
}
