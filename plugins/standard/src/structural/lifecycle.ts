import type { EndpointStatus, Publisher } from "@mqb/sdk";

/** Opens publishers concurrently. If one fails, closes the others and throws its error. */
export async function openAll(openings: readonly Promise<Publisher>[]): Promise<Publisher[]> {
  const settled = await Promise.allSettled(openings);
  const opened = settled.flatMap((item) => (item.status === "fulfilled" ? [item.value] : []));
  const failure = settled.find((item) => item.status === "rejected");
  if (!failure) return opened;
  await Promise.allSettled(opened.map((item) => item.close()));
  throw failure.reason;
}

/** Flushes all publishers, then throws the first error, if any. */
export function flushAll(publishers: readonly Publisher[]): Promise<void> {
  return runAll(publishers, async (item) => item.flush?.());
}

/** Closes all publishers, then throws the first error, if any. */
export function closeAll(publishers: readonly Publisher[]): Promise<void> {
  return runAll(publishers, (item) => item.close());
}

async function runAll(publishers: readonly Publisher[], action: (item: Publisher) => Promise<void>): Promise<void> {
  const settled = await Promise.allSettled(publishers.map(action));
  const failure = settled.find((item) => item.status === "rejected");
  if (failure) throw failure.reason;
}

/** Combines the statuses of child endpoints, keyed by configuration path. */
export function statusOf(
  kind: string,
  parts: ReadonlyMap<string, Publisher>,
  details: Readonly<Record<string, unknown>> = {},
): EndpointStatus {
  const statuses = new Map([...parts].map(([name, part]) => [name, part.status?.() ?? { healthy: true, target: "" }]));
  const all = [...statuses.values()];
  const error = all.find((item) => item.error !== undefined)?.error;
  const pending = all.flatMap((item) => item.pending ?? []);
  return {
    healthy: all.every((item) => item.healthy),
    target: `${kind}: ${all.map((item) => item.target).join(", ")}`,
    ...(pending.length > 0 ? { pending: pending.reduce((sum, item) => sum + item) } : {}),
    ...(error === undefined ? {} : { error }),
    details: { ...details, [kind]: Object.fromEntries(statuses) },
  };
}
