import { sleep } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import { LATEST, listOffsets } from "./offsets.ts";
import type { Partition } from "./partition.ts";

const POLL_INTERVAL_MS = 1000;

/**
 * Polls the high watermarks of partitions that are not being fetched because of backpressure, until `signal` aborts.
 */
export async function pollHighWatermarks(
  client: KafkaClient,
  partitions: ReadonlyMap<string, Partition>,
  staleAfterMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = client;
  while (await sleep(clock, POLL_INTERVAL_MS, signal)) {
    const now = clock.monotonic();
    const stale = [...partitions.values()].filter(
      ({ highWatermarkAt }) => now - highWatermarkAt > Math.max(POLL_INTERVAL_MS, staleAfterMs),
    );
    if (stale.length === 0) continue;
    try {
      const locations = stale.map(({ topic, number: partition }) => ({ topic, partition }));
      const ends = await listOffsets(client, locations, LATEST, false, signal);
      for (const partition of stale) {
        const end = ends.get(partition.key);
        // A fetch response received in the meantime is newer.
        if (end !== undefined && partition.highWatermarkAt <= now)
          partition.updateHighWatermark(end, clock.monotonic());
      }
    } catch {
      // The fetcher reports lost connections; the next round retries.
    }
  }
}
