import { ACCEPTED, FILTERED, failed, type Outcome, type Publisher, scatter } from "@mqb/core/plugin";
import { AbortScope } from "./abort-scope.ts";
import { closeAll, flushAll, statusOf } from "./endpoints.ts";
import type { Enricher, Lookup } from "./enricher.ts";

/** Enriches the messages sent to a publisher. A failed lookup fails only its message. */
export function lookupPublisher(inner: Publisher, enricher: Enricher, lookups: readonly Lookup[]): Publisher {
  const abortScope = new AbortScope();
  return {
    async send(batch, signal) {
      const scope = abortScope.begin(signal);
      const { batch: enriched, kept, failed: failures, rejected } = await enricher.run(batch, scope.signal);
      scope.end();
      if (!kept) return inner.send(enriched, signal);
      const sent = kept.length > 0 ? await inner.send(enriched, signal) : undefined;
      const outcomes = scatter<Outcome>(batch.length, kept, sent, ACCEPTED, FILTERED);
      for (const { index, error } of failures) outcomes[index] = failed(error);
      for (const { index, error } of rejected) outcomes[index] = { type: "filtered", error };
      return outcomes;
    },
    flush: () => flushAll(inner, lookups),
    close() {
      abortScope.end();
      return closeAll(inner, lookups);
    },
    status: () => statusOf(inner.status?.(), lookups),
  };
}
