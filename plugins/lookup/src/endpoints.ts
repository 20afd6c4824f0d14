import { formatPath } from "@mqb/json";
import type { EndpointStatus, Publisher } from "@mqb/sdk";
import type { Lookup } from "./enricher.ts";

/** Opens the endpoints concurrently. If one fails, closes the others and throws its error. */
export async function openAll(openings: readonly Promise<Lookup>[]): Promise<readonly Lookup[]> {
  const settled = await Promise.allSettled(openings);
  const opened = settled.flatMap((item) => (item.status === "fulfilled" ? [item.value] : []));
  const failure = settled.find((item) => item.status === "rejected");
  if (!failure) return opened;
  await Promise.allSettled(opened.map(({ client }) => client.setup.publisher.close()));
  throw failure.reason;
}

/** Closes the wrapped endpoint and all lookup endpoints, then throws the first error. */
export async function closeAll(inner: { close(): Promise<void> }, lookups: readonly Lookup[]): Promise<void> {
  await runAll([
    () => inner.close(),
    ...lookups.map(
      ({ client }) =>
        () =>
          client.setup.publisher.close(),
    ),
  ]);
}

/** Flushes the lookup endpoints too, because a lookup can write. */
export async function flushAll(inner: Publisher, lookups: readonly Lookup[]): Promise<void> {
  await runAll([
    async () => inner.flush?.(),
    ...lookups.map(
      ({ client }) =>
        async () =>
          client.setup.publisher.flush?.(),
    ),
  ]);
}

/** Combines the status of the wrapped endpoint and all lookup endpoints. */
export function statusOf(inner: EndpointStatus | undefined, lookups: readonly Lookup[]): EndpointStatus {
  const base = inner ?? { healthy: true, target: "" };
  const statuses = lookups.map(({ into, client }) => [formatPath(into), client.status()] as const);
  const error = base.error ?? statuses.find(([, status]) => status.error !== undefined)?.[1].error;
  return {
    ...base,
    healthy: base.healthy && statuses.every(([, status]) => status.healthy),
    ...(error === undefined ? {} : { error }),
    details: { ...base.details, lookup: Object.fromEntries(statuses) },
  };
}

async function runAll(actions: readonly (() => Promise<void> | undefined)[]): Promise<void> {
  const settled = await Promise.allSettled(actions.map(async (action) => action()));
  const failure = settled.find((item) => item.status === "rejected");
  if (failure) throw failure.reason;
}
