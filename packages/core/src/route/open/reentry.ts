import type { OutputCapabilities } from "../../contract/capabilities.ts";
import type { MiddlewareContext, TableContext } from "../../contract/context.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import type { AckGate } from "../state/ack-gate.ts";
import { serialized, withSend } from "./ordering.ts";

/** Where replayed dead letters enter an output: the publisher that a dead-letter middleware wraps, or the whole output. */
export interface Reentry extends Pick<Publisher, "send"> {
  /** Describes the route's messages at this point. */
  readonly describeInput?: TableContext["describeInput"] | undefined;
}

interface Place extends Pick<MiddlewareContext<OutputCapabilities>, "path" | "below"> {
  readonly tables: Pick<Reentry, "describeInput">;
}

/** Lists `inner` under `path` while it is open, so that a replay can share it with the route. */
export function shareForReplay(
  inner: Publisher,
  { path, below: { ordered }, tables }: Place,
  reentries: Map<string, Reentry>,
  gate: AckGate | undefined,
): Publisher {
  const reentry: Reentry = {
    describeInput: tables.describeInput,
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
