import { ACCEPTED, FILTERED, failed, type Outcome, type Publisher, scatter } from "@mqb/core/plugin";
import { closeAll, flushAll, statusOf } from "./endpoints.ts";
import type { Enricher, Lookup } from "./enricher.ts";
import { AbortScope } from "./abort-scope.ts";

/** Enriches the messages sent to a publisher. A failed lookup fails only its message. */
export function lookupSent(inner: Publisher, enricher: Enricher, lookups: readonly Lookup[]): Publisher {
  const stops = new AbortScope();
  return {
    async send(batch, signal) {
      const pendingRequests = stops.begin(signal);
      const { batch: enriched, kept, failed: failures, rejected } = await enricher.run(batch, pendingRequests.signal);
      pendingRequests.end();
      if (!kept) return inner.send(enriched, signal);
      const sent = kept.length > 0 ? await inner.send(enriched, signal) : undefined;
      const outcomes = scatter<Outcome>(batch.length, kept, sent, ACCEPTED, FILTERED);
      for (const { index, error } of failures) outcomes[index] = failed(error);
      for (const { index, error } of rejected) outcomes[index] = { type: "filtered", error };
      return outcomes;
    },
    flush: () => flushAll(inner, lookups),
    close() {
      stops.end();
      return closeAll(inner, lookups);
    },
    status: () => statusOf(inner.status?.(), lookups),
  };
}
