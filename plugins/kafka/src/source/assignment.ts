import type { Strategy } from "../options/consumer.ts";

/** Partition numbers by topic. */
export type Assignment = ReadonlyMap<string, readonly number[]>;

export interface Member {
  readonly id: string;
  readonly topics: readonly string[];
}

/** Encodes the member metadata of a join request. */
export function encodeSubscription(topics: readonly string[]): Buffer {
  const parts = [int16(0), int32(topics.length), ...topics.map(text), int32(0)];
  return Buffer.concat(parts);
}

/** Decodes a member's topics. A member with invalid metadata gets no partitions and does not block the others. */
export function decodeSubscription(bytes: Buffer): string[] {
  const topics: string[] = [];
  let at = 6;
  for (let remaining = bytes.length < 6 ? 0 : bytes.readInt32BE(2); remaining > 0; remaining--) {
    const start = at + 2;
    if (start > bytes.length) return [];
    at = start + bytes.readInt16BE(at);
    if (at < start || at > bytes.length) return [];
    topics.push(bytes.toString("utf8", start, at));
  }
  return topics;
}

export function encodeAssignment(assignment: Assignment): Buffer {
  const parts = [int16(0), int32(assignment.size)];
  for (const [topic, numbers] of assignment) parts.push(text(topic), int32(numbers.length), ...numbers.map(int32));
  return Buffer.concat([...parts, int32(0)]);
}

export function decodeAssignment(bytes: Buffer): Assignment {
  const assignment = new Map<string, number[]>();
  // An empty assignment may have no bytes at all.
  if (bytes.length < 6) return assignment;
  let at = 6;
  for (let remaining = bytes.readInt32BE(2); remaining > 0; remaining--) {
    const length = bytes.readInt16BE(at);
    const topic = bytes.toString("utf8", at + 2, at + 2 + length);
    at += 2 + length;
    const numbers: number[] = [];
    for (let count = bytes.readInt32BE(at); count > 0; count--) numbers.push(bytes.readInt32BE((at += 4)));
    at += 4;
    assignment.set(topic, numbers);
  }
  return assignment;
}

/** Distributes each topic's partitions (`counts`) among its subscribers. */
export function assign(
  strategy: Strategy,
  members: readonly Member[],
  counts: ReadonlyMap<string, number>,
): Map<string, Map<string, number[]>> {
  const sorted = [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
  const assignments = new Map(sorted.map(({ id }) => [id, new Map<string, number[]>()]));
  const allocate = ({ id }: Member, topic: string, number: number): void => {
    const assignment = assignments.get(id)!;
    const numbers = assignment.get(topic);
    if (numbers) numbers.push(number);
    else assignment.set(topic, [number]);
  };
  let next = 0;
  for (const [topic, count] of [...counts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const subscribers = sorted.filter(({ topics }) => topics.includes(topic));
    if (subscribers.length === 0) continue;
    if (strategy === "roundrobin") {
      for (let number = 0; number < count; number++) {
        while (!subscribers.includes(sorted[next % sorted.length]!)) next++;
        allocate(sorted[next++ % sorted.length]!, topic, number);
      }
      continue;
    }
    const [min, remainder] = [Math.floor(count / subscribers.length), count % subscribers.length];
    let number = 0;
    for (const [i, subscriber] of subscribers.entries()) {
      for (let remaining = min + (i < remainder ? 1 : 0); remaining > 0; remaining--)
        allocate(subscriber, topic, number++);
    }
  }
  return assignments;
}

function int16(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(2);
  bytes.writeInt16BE(value);
  return bytes;
}

function int32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function text(value: string): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([int16(bytes.length), bytes]);
}
