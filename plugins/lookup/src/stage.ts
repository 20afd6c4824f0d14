import { formatPath } from "@mqb/json";
import {
  type EndpointStatus,
  errors as commonErrors,
  kindOf,
  type Publisher,
  type Side,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { settleAll } from "@mqb/sdk/unstable";
import { Enricher, type Lookup, type Policies } from "./enricher.ts";
import { invalidConfig } from "./errors.ts";

/**
 * Enriches each batch. On an output, a failed lookup fails only its message. On an input, permanent failures follow
 * `on_error`; after a transient one the route reconnects, and the source redelivers the whole batch.
 */
export function lookupStage(lookups: readonly Lookup[], policies: Policies, side: Side): Stage {
  const enricher = new Enricher(lookups, policies);
  return {
    async process(batch, { signal }) {
      const enriched = await enricher.run(batch, signal);
      if (side === "input") throwIfTransient(enriched, batch.length);
      return enriched;
    },
    // A lookup can write.
    flush: () => onEachEndpoint(lookups, (publisher) => publisher.flush?.()),
    close: () => onEachEndpoint(lookups, (publisher) => publisher.close()),
    status: (inner) => statusOf(inner, lookups),
  };
}

function throwIfTransient({ rejected = [] }: StageResult, length: number): void {
  const transient = rejected.filter(({ error }) => kindOf(error, "retryable") !== "permanent");
  if (transient.length === 0) return;
  const config = transient.find(({ error }) => kindOf(error, "retryable") === "config");
  if (config) throw invalidConfig("a lookup endpoint cannot be used as it is configured", { cause: config.error });
  const reason = `the lookups of ${transient.length} of ${length} received messages failed; the batch is nacked`;
  throw commonErrors.UNAVAILABLE({ target: "a lookup endpoint", reason }, { cause: transient[0]!.error });
}

/** Combines the status of the wrapped endpoint and all lookup endpoints. */
function statusOf(base: EndpointStatus, lookups: readonly Lookup[]): EndpointStatus {
  const statuses = lookups.map(({ into, client }) => [formatPath(into), client.status()] as const);
  const error = base.error ?? statuses.find(([, status]) => status.error !== undefined)?.[1].error;
  return {
    ...base,
    healthy: base.healthy && statuses.every(([, status]) => status.healthy),
    ...(error === undefined ? {} : { error }),
    details: { ...base.details, lookup: Object.fromEntries(statuses) },
  };
}

/** Runs an action on all endpoints concurrently, then throws the first error. */
async function onEachEndpoint(lookups: readonly Lookup[], action: (publisher: Publisher) => unknown): Promise<void> {
  await settleAll(lookups.map(async ({ client }) => action(client.setup.publisher)));
}
