import type { EndpointStatus, Publisher } from "@mqb/core/plugin";
import { formatPath } from "@mqb/json";
import type { Lookup } from "./enricher.ts";

/** Opens the endpoints concurrently. If one fails, closes the others and throws its error. */
export async function openAll(openings: readonly Promise<Lookup>[]): Promise<readonly Lookup[]> {
  const settled = await Promise.allSettled(openings);
  const opened = settled.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  const refused = settled.find((one) => one.status === "rejected");
  if (!refused) return opened;
  await Promise.allSettled(opened.map(({ source }) => source.setup.publisher.close()));
  throw refused.reason;
}

/** Closes the wrapped endpoint and all lookup endpoints, then throws the first error. */
export async function closeAll(inner: { close(): Promise<void> }, lookups: readonly Lookup[]): Promise<void> {
  await eachOne([
    () => inner.close(),
    ...lookups.map(
      ({ source }) =>
        () =>
          source.setup.publisher.close(),
    ),
  ]);
}

/** Flushes the lookup endpoints too, because a lookup can write. */
export async function flushAll(inner: Publisher, lookups: readonly Lookup[]): Promise<void> {
  await eachOne([
    async () => inner.flush?.(),
    ...lookups.map(
      ({ source }) =>
        async () =>
          source.setup.publisher.flush?.(),
    ),
  ]);
}

/** Combines the status of the wrapped endpoint and all lookup endpoints. */
export function statusOf(inner: EndpointStatus | undefined, lookups: readonly Lookup[]): EndpointStatus {
  const own = inner ?? { healthy: true, target: "" };
  const lookupBatch = lookups.map(({ into, source }) => [formatPath(into), source.status()] as const);
  const error = own.error ?? lookupBatch.find(([, status]) => status.error !== undefined)?.[1].error;
  return {
    ...own,
    healthy: own.healthy && lookupBatch.every(([, status]) => status.healthy),
    ...(error === undefined ? {} : { error }),
    details: { ...own.details, lookup: Object.fromEntries(lookupBatch) },
  };
}

async function eachOne(acts: readonly (() => Promise<void> | undefined)[]): Promise<void> {
  const settled = await Promise.allSettled(acts.map(async (act) => act()));
  const refused = settled.find((one) => one.status === "rejected");
  if (refused) throw refused.reason;
}
