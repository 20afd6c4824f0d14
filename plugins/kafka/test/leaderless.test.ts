import { systemClock } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import type { KafkaClient } from "../src/client/client.ts";
import { consumerOptions } from "../src/options/consumer.ts";
import { Fetcher } from "../src/source/fetcher.ts";
import { Partition } from "../src/source/partition.ts";
import { Codecs } from "../src/wire/codecs.ts";

const EMPTY_RESPONSE = Buffer.alloc(14);

it("reads other partitions while one has no leader, and that one once it has", async () => {
  const partitions = [0, 1].map((number) => new Partition("t", number, 0));
  let metadataRequests = 0;
  let otherFetches = 0;
  let onFetched: () => void = () => {};
  const fetched = new Promise<void>((resolve) => {
    onFetched = resolve;
  });
  const client = {
    clock: systemClock,
    topics: async () => new Map([["t", { error: 0, leaders: [7, ++metadataRequests < 3 ? -1 : 8] }]]),
    broker: async (leader: number) => ({
      supports: () => true,
      ready: () => undefined,
      raw: async () => {
        if (leader === 8) onFetched();
        else otherFetches += 1;
        await new Promise((resolve) => setImmediate(resolve));
        return EMPTY_RESPONSE;
      },
    }),
  } as unknown as KafkaClient;
  const fetcher = new Fetcher(partitions, {
    client,
    options: consumerOptions(null).options,
    codecs: new Codecs(),
    notifyReceiver: () => {},
    failed: (error) => {
      throw error;
    },
    outOfRange: async () => {},
  });
  fetcher.start();
  await fetched;
  fetcher.stop();
  expect(metadataRequests).toBe(3);
  expect(otherFetches).toBeGreaterThan(0);
});
