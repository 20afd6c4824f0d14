import {
  batchOf,
  type Clock,
  type Consumer,
  type Delivery,
  DeliveryMapper,
  kindOf,
  type MiddlewareContext,
} from "@mqb/sdk";
import { AbortScope } from "./abort-scope.ts";
import { closeAll, statusOf } from "./endpoints.ts";
import type { Enriched } from "./enriched.ts";
import type { Enricher, Lookup } from "./enricher.ts";
import { errors } from "./errors.ts";

export type LookupContext = Pick<MiddlewareContext<unknown>, "accounting" | "clock">;

/** A delivery and its enriched batch. */
interface EnrichedDelivery {
  readonly delivery: Delivery;
  readonly enriched: Enriched;
}

/** The grace period for lookups after a stop signal. It is shorter than the route's. */
const ABORT_GRACE_MS = 500;
/** Returned while a received batch is still being enriched. */
const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: async () => {} };

/**
 * Enriches the messages of a consumer. Permanent failures follow `on_error`. After a transient failure the route
 * reconnects, and the source redelivers the whole batch.
 */
export function lookupConsumer(
  inner: Consumer,
  enricher: Enricher,
  lookups: readonly Lookup[],
  context: LookupContext,
): Consumer {
  const abortScope = new AbortScope();
  const mapper = new DeliveryMapper(context.accounting);
  /** A batch that was received and not yet returned. */
  let pending: Promise<EnrichedDelivery> | undefined;
  return {
    async receive(max, signal) {
      mapper.throwIfStopped();
      if (!pending) {
        const delivery = await inner.receive(max, signal);
        if (delivery.batch.length === 0) return delivery;
        pending = enrich(delivery, enricher, abortScope);
      }
      const ready = await waitWithGrace(pending, signal, context.clock);
      // An empty delivery keeps a drain from ending; the next call returns the batch.
      if (!ready) return EMPTY_DELIVERY;
      pending = undefined;
      return toDelivery(ready, mapper);
    },
    close() {
      abortScope.end();
      return closeAll(inner, lookups);
    },
    status: () => statusOf(inner.status?.(), lookups),
  };
}

async function enrich(delivery: Delivery, enricher: Enricher, abortScope: AbortScope): Promise<EnrichedDelivery> {
  const scope = abortScope.begin();
  const enriched = await enricher.run(delivery.batch, scope.signal);
  scope.end();
  return { delivery, enriched };
}

function toDelivery({ delivery, enriched }: EnrichedDelivery, mapper: DeliveryMapper): Delivery {
  const { batch, kept, failed } = enriched;
  const { length } = delivery.batch;
  const transient = failed.filter(({ error }) => kindOf(error, "retryable") !== "permanent");
  if (transient.length > 0) {
    const config = transient.find(({ error }) => kindOf(error, "retryable") === "config");
    if (config) throw errors.MISCONFIGURED({}, { cause: config.error });
    throw errors.UNAVAILABLE({ failed: transient.length, length }, { cause: transient[0]!.error });
  }
  return mapper.map(delivery, { batch, origins: kept, invalid: failed });
}

/** Resolves with undefined if the work is still pending shortly after the signal aborts. */
function waitWithGrace<T>(work: Promise<T>, signal: AbortSignal, clock: Clock): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    let cancel = (): void => {};
    const settle = (value: T | undefined): void => {
      cancel();
      signal.removeEventListener("abort", stop);
      resolve(value);
    };
    const stop = (): void => {
      cancel = clock.timer(ABORT_GRACE_MS, () => settle(undefined));
    };
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();
    work.then(settle, reject);
  });
}
