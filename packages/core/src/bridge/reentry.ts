import type { OutputCapabilities } from "../contract/capabilities.ts";
import type { MiddlewareContext } from "../contract/context.ts";
import type { Publisher } from "../contract/endpoint.ts";
import type { AckGate } from "../route/state/ack-gate.ts";
import { serialized, withSend } from "./ordering.ts";

/** Where replayed dead letters enter an output: the publisher that a dead-letter middleware wraps, or the whole output. */
export type Reentry = Pick<Publisher, "send">;

/** Lists `inner` under `path` while it is open, so that a replay can share it with the route. */
export function shareForReplay(
  inner: Publisher,
  { path, below: { ordered } }: Pick<MiddlewareContext<OutputCapabilities>, "path" | "below">,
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
  const shared: Publisher = {
    ...(ordered ? serialized(inner) : withSend(inner, inner.send.bind(inner))),
    close() {
      if (reentries.get(path) === reentry) reentries.delete(path);
      return inner.close();
    },
  };
  reentries.set(path, reentry);
  return shared;
}
