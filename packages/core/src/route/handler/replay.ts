import type { RoutePlan } from "../../config/check-route.ts";
import { ACCEPTED, failed, type Outcome } from "../../contract/disposition.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import { batchOf, inheritPositions } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import type { HandlerCaller } from "./caller.ts";
import { handlerFailure, keysOf } from "./handler.ts";

/**
 * Returns a `send` for dead letters that have not passed the handler: it calls the handler once per letter, and sends the results to `output`.
 * A letter is accepted if all its results are. It is never retried, and does not hold back the other letters of its key.
 */
export function throughHandler(
  output: Pick<Publisher, "send">,
  handler: HandlerCaller,
  plan: RoutePlan,
): Publisher["send"] {
  return async (letters, signal) => {
    const outcomes = new Array<Outcome>(letters.length).fill(ACCEPTED);
    const resultsOf = new Array<readonly Message[]>(letters.length).fill([]);

    await handler.run({
      indices: outcomes.map((_, index) => index),
      keys: keysOf(letters, plan),
      signal,
      wrappers: new Map(),
      messageAt: (index) => letters.at(index),
      attemptOf: () => 1,
      start: () => !signal.aborted,
      onSkipped: (index) => void (outcomes[index] = failed(signal.reason)),
      onResult: (index, results) => void (resultsOf[index] = results),
      onError: (index, error) => {
        outcomes[index] = failed(handlerFailure(error));
        return false;
      },
    });

    const origins = Uint32Array.from(resultsOf.flatMap((results, index) => results.map(() => index)));
    if (origins.length === 0) return outcomes;

    const results = inheritPositions(batchOf(resultsOf.flat()), letters, origins);
    const sent = await output.send(results, signal);
    for (const [at, outcome] of sent?.entries() ?? []) {
      const index = origins[at]!;
      if (outcomes[index]!.type !== "failed" && "error" in outcome) outcomes[index] = outcome;
    }
    return outcomes;
  };
}
