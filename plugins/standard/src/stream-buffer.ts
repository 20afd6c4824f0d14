import {
  ACCEPTED,
  type CheckContext,
  type Clock,
  type Consumer,
  defineEndpoint,
  type Diagnostic,
  Diagnostics,
  type EndpointStatus,
  errors as commonErrors,
  field,
  type InputCapabilities,
  integer,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  wrapConsumer,
} from "@mqb/sdk";
import { MAX_TIMER_MS } from "@mqb/sdk/unstable";
import * as z from "zod";
import { allFailed, type Part, sendParts } from "./composite.ts";
import { errors } from "./errors.ts";
import { MemoryConsumer } from "./memory/consumer.ts";
import { MemoryPublisher } from "./memory/publisher.ts";
import { CORRELATION_ID, DEFAULT_CAPACITY, Topic } from "./memory/topic.ts";

const streamBufferSchema = z.strictObject({
  topic: z
    .string()
    .min(1, { error: "expected the name of a topic" })
    .meta({ description: "Buffer name, shared by the inputs and outputs of one bridge." }),
  correlation_id: z
    .string()
    .min(1, { error: "expected a correlation id" })
    .nullish()
    .meta({
      description: "Input: the stream to read. An output uses the `correlation_id` of each message.",
      examples: ["req-123"],
      "x-mqb-side": "input",
    }),
  capacity: field(integer(1), DEFAULT_CAPACITY, {
    description: "Capacity of each stream in batches. A full stream blocks the sender.",
  }),
  idle_ttl_secs: field(integer(0, Math.floor(MAX_TIMER_MS / 1000)), 3600, {
    description: "Idle time after which a stream without a reader is discarded; 0 disables expiry.",
  }),
});

export type StreamBufferConfig = z.input<typeof streamBufferSchema>;
type StreamBufferSettings = z.output<typeof streamBufferSchema>;

export const streamBuffer = defineEndpoint({
  description: "Streams in the memory of the process, one per correlation id",
  schema: streamBufferSchema,
  structural: true,
  input: {
    capabilities: (): Partial<InputCapabilities> => ({
      redelivery: "durable",
      orderedCommit: false,
      replies: false,
      stableIds: true,
      positions: "none",
      bounded: false,
    }),
    open: openConsumer,
  },
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: false,
      ordered: false,
      idempotent: false,
      // The route that reads the stream may save a message, but only this one knows which broker delivered it.
      savesMetadata: true,
    }),
    open: (settings, context) => new StreamBufferPublisher(streamsOf(settings, context), settings, context),
  },
  check,
  commands: {
    probe: async ({ topic }) => [
      { check: "reachable", ok: true, detail: `buffer ${topic} of this process`, identity: `stream_buffer ${topic}` },
    ],
  },
});

function streamsOf({ topic }: StreamBufferSettings, context: OpenContext): Streams {
  return context.local(`stream_buffer ${topic}`, () => new Streams(topic, context.clock));
}

function openConsumer(settings: StreamBufferSettings, context: OpenContext): Consumer {
  const { log, closing, keepsOrder } = context;
  const streams = streamsOf(settings, context);
  const stream = streams.get(settings.correlation_id ?? "", settings.capacity, settings.idle_ttl_secs * 1000);
  const consumer = new MemoryConsumer(stream.topic, stream.topic.asQueue(), {
    enableNack: true,
    log,
    closing,
    keepsOrder,
  });
  streams.retain();
  let closed = false;
  return wrapConsumer(consumer, {
    receive: (max, signal) => consumer.receive(max, signal),
    async close() {
      if (closed) return;
      closed = true;
      await consumer.close();
      streams.closed(stream);
      streams.release();
    },
  });
}

function check({ correlation_id: id }: StreamBufferSettings, { side }: CheckContext): Diagnostic[] {
  const report = new Diagnostics();
  if (side === "input" && id == null)
    report.error("correlation_id", "a stream_buffer input needs the `correlation_id` of the stream that it reads");
  if (side === "output" && id != null) {
    const message = "`correlation_id` is ignored: a stream_buffer publisher uses the `correlation_id` of each message";
    report.noEffect("correlation_id", message, "remove it");
  }
  return report.all;
}

type Context = Pick<OpenContext, "clock" | "log" | "route">;

/** Adds each message to the stream of its correlation id. */
class StreamBufferPublisher implements Publisher {
  private readonly streams: Streams;
  private readonly settings: StreamBufferSettings;
  private readonly context: Context;
  private readonly senders = new Map<string, StreamSender>();
  private closed = false;

  constructor(streams: Streams, settings: StreamBufferSettings, context: Context) {
    this.streams = streams;
    this.settings = settings;
    this.context = context;
    streams.retain();
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closed) throw commonErrors.CLOSED({ target: `the memory topic "${this.settings.topic}"` });
    if (batch.length === 0) return undefined;
    const shared = batch.shared?.get(CORRELATION_ID);
    const positions = shared === undefined ? positionsById(batch) : new Map([[shared, undefined]]);
    if (positions.size === 1) {
      const [id] = positions.keys();
      if (id !== undefined) return this.sender(id).send(batch, signal);
    }
    const withId = [...positions].filter((item): item is [string, number[]] => item[0] !== undefined);
    const parts = withId.map(
      ([id, indices]): Part => ({
        publisher: this.sender(id),
        path: this.settings.topic,
        batch: batch.select(Uint32Array.from(indices)),
      }),
    );
    const results = await sendParts(parts, signal, this.context.clock);
    const reason = 'it has no "correlation_id", which selects its stream';
    const outcomes = allFailed(batch, commonErrors.REJECTED({ target: `the buffer "${this.settings.topic}"`, reason }));
    withId.forEach(([, indices], part) => {
      indices.forEach((at, i) => {
        outcomes[at] = results[part]?.[i] ?? ACCEPTED;
      });
    });
    return outcomes;
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.streams.release();
    await Promise.all([...this.senders.values()].map((sender) => sender.close()));
  }

  status(): EndpointStatus {
    const details = { mode: "stream_buffer", streams: this.streams.size };
    return { healthy: !this.closed, target: this.settings.topic, details };
  }

  private sender(id: string): StreamSender {
    const { capacity, idle_ttl_secs: ttl } = this.settings;
    let sender = this.senders.get(id);
    if (sender) return sender;
    sender = new StreamSender(this.streams, this.streams.get(id, capacity, ttl * 1000), this.context, () => {
      this.senders.delete(id);
    });
    this.senders.set(id, sender);
    return sender;
  }
}

/** Sends to one stream until it is removed. */
class StreamSender implements Publisher {
  private readonly streams: Streams;
  private readonly stream: Stream;
  private readonly inner: MemoryPublisher;
  private readonly onRemoved: () => void;

  constructor(streams: Streams, stream: Stream, context: Context, onRemoved: () => void) {
    this.streams = streams;
    this.stream = stream;
    this.inner = new MemoryPublisher(stream.topic, context);
    this.onRemoved = onRemoved;
    stream.onRemoved.add(this.handleRemoval);
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    try {
      const outcomes = await this.inner.send(batch, signal);
      this.streams.touch(this.stream);
      return outcomes;
    } catch (error) {
      if (!this.stream.removed) throw error;
      throw errors.STREAM_DISCARDED({ stream: this.stream.topic.name }, { cause: error });
    }
  }

  async close(): Promise<void> {
    this.stream.onRemoved.delete(this.handleRemoval);
    await this.inner.close();
  }

  private readonly handleRemoval = (): void => {
    this.onRemoved();
    void this.inner.close();
  };
}

/** Groups indices by correlation id, preserving order. Messages without one have the key `undefined`. */
function positionsById(batch: MessageBatch): Map<string | undefined, number[]> {
  const positions = new Map<string | undefined, number[]>();
  for (let index = 0; index < batch.length; index++) {
    const id = batch.metadata(index).get(CORRELATION_ID);
    const indices = positions.get(id);
    if (indices) indices.push(index);
    else positions.set(id, [index]);
  }
  return positions;
}

/** Minimum interval between expiry scans, so that streams expire in bulk. */
const MIN_SCAN_INTERVAL_MS = 1_000;

/** The messages of one correlation id. */
interface Stream {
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
class Streams {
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
