/** What is under way when its signal aborts may end by itself for so long. */
const GRACE_MS = 300;

/** Calls `giveUp` 300 ms after the signal has aborted, never without a signal. Gives what takes that back. */
export function afterGrace(signal: AbortSignal | undefined, giveUp: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const begin = (): void => {
    timer = setTimeout(giveUp, GRACE_MS);
  };
  if (signal?.aborted) begin();
  else signal?.addEventListener("abort", begin, { once: true });
  return () => {
    signal?.removeEventListener("abort", begin);
    clearTimeout(timer);
  };
}
