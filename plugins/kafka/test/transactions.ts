import { createBridge, createRegistry, type RouteResult } from "@mqb/core";
import standard from "@mqb/standard";
import plugin from "../src/index.ts";
import { createTopic, produce, withAdmin } from "./admin.ts";
import { readAll } from "./records.ts";
import { freshName } from "./server.ts";

export const LONG = { timeout: 300_000 };
export const COUNT = 3000;
const FAST_OPTIONS = [
  ["heartbeat.interval.ms", "200"],
  ["session.timeout.ms", "6000"],
  ["fetch.wait.max.ms", "50"],
];

export async function topics(): Promise<{ readonly from: string; readonly to: string }> {
  const [from, to] = [freshName("from"), freshName("to")];
  await createTopic(from, { numPartitions: 3 });
  await createTopic(to, { numPartitions: 2 });
  const messages = Array.from({ length: COUNT }, (_, n) => ({ key: `${n}`, value: `${n}` }));
  await produce(from, messages);
  return { from, to };
}

export function routeOf(
  { from, to }: { readonly from: string; readonly to: string },
  url: string,
  extra: object = {},
): object {
  return {
    batch_size: 100,
    reconnect_interval_ms: 50,
    startup_timeout_ms: 60_000,
    input: { kafka: { url, topic: from, group_id: from, consumer_options: FAST_OPTIONS } },
    output: { kafka: { url, topic: to, transactional_id: from } },
    ...extra,
  };
}

export const bridge = () => createBridge({ registry: createRegistry([plugin, standard]) });

export async function run(config: object): Promise<RouteResult> {
  const route = bridge().route("r", config);
  await route.start();
  return route.done;
}

/** The records visible to a read_committed consumer. */
export async function valuesIn(topic: string): Promise<number[]> {
  return (await readAll(topic)).map(({ message }) => Number(message.value!.toString())).sort((a, b) => a - b);
}

export async function committed(group: string): Promise<number> {
  const [found] = await withAdmin((admin) => admin.fetchOffsets({ groupId: group }));
  return (found?.partitions ?? []).reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
}

export const ALL = Array.from({ length: COUNT }, (_, n) => n);
