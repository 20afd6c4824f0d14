import { type OpenContext, sessionKey } from "@mqb/sdk";
import type { Partition } from "./partition.ts";

type Assignment = Iterable<Pick<Partition, "topic" | "number">>;

const LOGGED = sessionKey<string>("kafka logged assignment");

/** Logs the partitions that this process reads, unless a rebalance or a reconnect has left them unchanged. */
export function logAssignment({ log, session }: Pick<OpenContext, "log" | "session">, partitions: Assignment): void {
  const description = describeAssignment(partitions);
  if (session.get(LOGGED) === description) return;

  session.set(LOGGED, description);
  log.info(`reading ${description}`);
}

/** Returns a text such as `partitions 0-2, 5 of orders and partition 1 of refunds`, or `no partitions`. */
export function describeAssignment(partitions: Assignment): string {
  const byTopic = new Map<string, number[]>();
  for (const { topic, number } of partitions) byTopic.set(topic, [...(byTopic.get(topic) ?? []), number]);

  const topics = [...byTopic].sort(([a], [b]) => a.localeCompare(b));
  const parts = topics.map(
    ([topic, numbers]) => `${numbers.length === 1 ? "partition" : "partitions"} ${formatRanges(numbers)} of ${topic}`,
  );
  return parts.length === 0 ? "no partitions" : parts.join(" and ");
}

function formatRanges(numbers: readonly number[]): string {
  const ranges: { first: number; last: number }[] = [];
  for (const number of numbers.toSorted((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range?.last === number - 1) range.last = number;
    else ranges.push({ first: number, last: number });
  }
  return ranges.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(", ");
}
