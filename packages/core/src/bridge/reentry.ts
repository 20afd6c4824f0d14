import type { Publisher } from "../contract/endpoint.ts";

/** Where replayed dead letters enter an output: the publisher that a dead-letter middleware wraps. */
export type Reentry = Pick<Publisher, "send">;

/**
 * Lists `inner` under `path` while it is open, so that a replay can share it with the route.
 * @param ordered Whether `inner` accepts only one `send` at a time.
 */
export function shareForReplay(
  inner: Publisher,
  ordered: boolean,
  path: string,
  reentries: Map<string, Reentry>,
): Publisher {
  let last: Promise<unknown> | undefined;
  const shared: Publisher = {
    send(batch, signal) {
      if (!ordered) return inner.send(batch, signal);
      // A send that need not wait starts synchronously, so that a `flush` right after it covers its messages.
      const send = async () => await inner.send(batch, signal);
      const result = last ? last.then(send) : send();
      const release = (): void => {
        if (last === settled) last = undefined;
      };
      const settled = result.then(release, release);
      last = settled;
      return result;
    },
    close() {
      if (reentries.get(path) === shared) reentries.delete(path);
      return inner.close();
    },
    ...(inner.flush && { flush: () => inner.flush!() }),
    ...(inner.status && { status: () => inner.status!() }),
    ...(inner.unsafePrepareSend && { unsafePrepareSend: (batch) => inner.unsafePrepareSend!(batch) }),
  };
  reentries.set(path, shared);
  return shared;
}
