import { formatPath } from "@mqb/json";
import {
  type EndpointStatus,
  errors as commonErrors,
  kindOf,
  type Publisher,
  type Side,
  type Slice,
  type SlowStep,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { settleAll } from "@mqb/sdk/unstable";
import type { Gate } from "./client.ts";
import { Enricher, type Lookup, type Policies } from "./enricher.ts";
import { invalidConfig } from "./errors.ts";

interface Placement {
  readonly side: Side;
  readonly step: SlowStep | undefined;
  /** The route retries single messages. */
  readonly isRetried: boolean;
}

/**
 * Enriches each batch. A failed lookup fails only its message. On an input, the route reconnects and the source redelivers the
 * whole batch after a lost connection, or after a transient failure that the route does not retry.
 */
export function lookupStage(
  lookups: readonly Lookup[],
  policies: Policies,
  { side, step, isRetried }: Placement,
): Stage {
  // A batched lookup queries all messages at once, and would repeat that for those that the route sends again.
  const endsEarly = lookups.every(({ client }) => !client.setup.batchedReplies);
  const enricher = new Enricher(lookups, policies);
  return {
    async process(batch, { signal }) {
      const slice = step?.begin();
      const enriched = await enricher.run(batch, signal, slice && endsEarly ? gateOf(slice) : undefined);
      slice?.end();

      if (side === "input") throwIfTransient(enriched, batch.length, isRetried);
      return enriched;
    },
    // A lookup can write.
    flush: () => onEachEndpoint(lookups, (publisher) => publisher.flush?.()),
    close: () => onEachEndpoint(lookups, (publisher) => publisher.close()),
    status: (inner) => statusOf(inner, lookups),
  };
}

function throwIfTransient({ rejected = [] }: StageResult, length: number, isRetried: boolean): void {
  const transient = rejected.filter(({ error }) => kindOf(error, "retryable") !== "permanent");
  if (transient.every(({ error }) => isRetried && kindOf(error, "retryable") === "retryable")) return;
  const config = transient.find(({ error }) => kindOf(error, "retryable") === "config");
  if (config) throw invalidConfig("a lookup endpoint cannot be used as it is configured", { cause: config.error });
  const reason = `the lookups of ${transient.length} of ${length} received messages failed; the batch is nacked`;
  throw commonErrors.UNAVAILABLE({ target: "a lookup endpoint", reason }, { cause: transient[0]!.error });
}

/** Once one lookup of a message has started, its other lookups may start too. */
function gateOf(slice: Slice): Gate {
  let started = 0;
  return (index) => {
    if (index >= started && slice.isOver(started)) return false;
    started = Math.max(started, index + 1);
    return true;
  };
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
