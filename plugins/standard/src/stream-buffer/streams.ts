import type { Clock } from "@mqb/sdk";
import { Topic } from "../memory/topic.ts";

/** Minimum interval between expiry scans, so that streams expire in bulk. */
const MIN_SCAN_INTERVAL_MS = 1_000;

/** The messages of one correlation id. */
export interface Stream {
  readonly id: string;
  readonly topic: Topic;
  /** Whether the stream was removed; later messages create a new one. */
  removed: boolean;
  /** Called on removal. */
  readonly onRemoved: Set<() => void>;
  /** Time of the last write. Without a reader, the stream expires one TTL later, unless the TTL is 0. */
  lastWriteAt: number;
  ttlMs: number;
}

/**
 * The streams of one buffer, by correlation id. A stream is created on first use. It is removed when its last reader
 * has drained it and closes, or when it has no reader and its TTL expires.
 */
export class Streams {
  private readonly name: string;
  private readonly byId = new Map<string, Stream>();
  private readonly clock: Clock;
  private users = 0;
  private cancel: (() => void) | undefined;

  constructor(name: string, clock: Clock) {
    this.name = name;
    this.clock = clock;
  }

  get size(): number {
    return this.byId.size;
  }

  /** Registers a user of the buffer. The expiry timer runs only while there is one. */
  retain(): void {
    this.users++;
    this.scheduleExpiry();
  }

  release(): void {
    this.users--;
    if (this.users > 0) return;
    this.cancel?.();
    this.cancel = undefined;
  }

  get(id: string, capacity: number, ttlMs: number): Stream {
    let stream = this.byId.get(id);
    if (!stream) {
      const topic = new Topic(`${this.name}/${id}`);
      stream = { id, topic, removed: false, onRemoved: new Set(), lastWriteAt: 0, ttlMs };
      this.byId.set(id, stream);
    }
    stream.topic.grow(capacity);
    stream.ttlMs = ttlMs;
    this.touch(stream);
    return stream;
  }

  /** Records a write. */
  touch(stream: Stream): void {
    stream.lastWriteAt = this.clock.monotonic();
    if (stream.topic.readers === 0) this.scheduleExpiry();
  }

  /** Called when a reader closes. Unread messages are retained, because its route may be reconnecting. */
  closed(stream: Stream): void {
    if (stream.topic.readers === 0 && stream.topic.pending === 0) this.discard(stream);
    else this.touch(stream);
  }

  private discard(stream: Stream): void {
    if (stream.removed) return;
    stream.removed = true;
    this.byId.delete(stream.id);
    for (const listener of stream.onRemoved) listener();
  }

  private scheduleExpiry(): void {
    if (this.cancel || this.users === 0) return;
    let next = Number.POSITIVE_INFINITY;
    for (const stream of this.byId.values()) next = Math.min(next, expiryOf(stream));
    if (next === Number.POSITIVE_INFINITY) return;
    this.cancel = this.clock.timer(Math.max(next - this.clock.monotonic(), MIN_SCAN_INTERVAL_MS), () => {
      this.cancel = undefined;
      const now = this.clock.monotonic();
      for (const stream of this.byId.values()) if (expiryOf(stream) <= now) this.discard(stream);
      this.scheduleExpiry();
    });
  }
}

function expiryOf({ topic, lastWriteAt, ttlMs }: Stream): number {
  return topic.readers > 0 || ttlMs === 0 ? Number.POSITIVE_INFINITY : lastWriteAt + ttlMs;
}
