import type { OpenContext, Publisher } from "@mqb/sdk";
import { sendMapped } from "@mqb/sdk";
import { AbortScope } from "./abort-scope.ts";
import { closeAll, flushAll, statusOf } from "./endpoints.ts";
import type { Enricher, Lookup } from "./enricher.ts";

/** Enriches the messages sent to a publisher. A failed lookup fails only its message. */
export function lookupPublisher(
  inner: Publisher,
  enricher: Enricher,
  lookups: readonly Lookup[],
  context: OpenContext,
): Publisher {
  const abortScope = new AbortScope();
  return {
    async send(batch, signal) {
      const scope = abortScope.begin(signal);
      const { batch: enriched, kept, failed: failures } = await enricher.run(batch, scope.signal);
      scope.end();
      return sendMapped(inner, batch.length, { batch: enriched, origins: kept, invalid: failures }, context, signal);
    },
    flush: () => flushAll(inner, lookups),
    close() {
      abortScope.end();
      return closeAll(inner, lookups);
    },
    status: () => statusOf(inner.status?.(), lookups),
  };
}
