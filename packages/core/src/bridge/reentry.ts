import type { OutputCapabilities } from "../contract/capabilities.ts";
import type { MiddlewareContext } from "../contract/context.ts";
import type { Publisher } from "../contract/endpoint.ts";
import type { AckGate } from "../route/ack-gate.ts";

/** Where replayed dead letters enter an output: the publisher that a dead-letter middleware wraps. */
export type Reentry = Pick<Publisher, "send">;

/** Lists `inner` under the middleware's path while it is open, so that a replay can share it with the route. */
export function shareForReplay(
  inner: Publisher,
  { path, below: { ordered } }: MiddlewareContext<OutputCapabilities>,
  reentries: Map<string, Reentry>,
  gate: AckGate | undefined,
): Publisher {
  const reentry: Reentry = {
    async send(batch, signal) {
      const outcomes = await shared.send(batch, signal);
      // The caller removes the dead letters next.
      await gate?.complete();
      return outcomes;
    },
  };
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
      if (reentries.get(path) === reentry) reentries.delete(path);
      return inner.close();
    },
    ...(inner.flush && { flush: () => inner.flush!() }),
    ...(inner.status && { status: () => inner.status!() }),
    ...(inner.unsafePrepareSend && { unsafePrepareSend: (batch) => inner.unsafePrepareSend!(batch) }),
  };
  reentries.set(path, reentry);
  return shared;
}
