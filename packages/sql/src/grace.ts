/** Grace period for work in flight after its signal aborts. */
const GRACE_MS = 300;

/** Calls `onTimeout` 300 ms after `signal` aborts. Returns a function that cancels the call. */
export function afterGrace(signal: AbortSignal | undefined, onTimeout: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const begin = (): void => {
    timer = setTimeout(onTimeout, GRACE_MS);
  };
  if (signal?.aborted) begin();
  else signal?.addEventListener("abort", begin, { once: true });
  return () => {
    signal?.removeEventListener("abort", begin);
    clearTimeout(timer);
  };
}
