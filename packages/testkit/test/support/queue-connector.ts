import {
  ACCEPTED,
  API_VERSION,
  type BacklogProbe,
  batchOf,
  type ConfigSchema,
  type Consumer,
  defineEndpoint,
  definePlugin,
  type Delivery,
  endOfInput,
  failed,
  type InputCapabilities,
  type Message,
  MqbError,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Plugin,
  type Publisher,
  replied,
} from "@mqb/core/plugin";
import type { ProbeResult } from "../../src/connector/sdk-members.ts";
import { type Entry, Topic } from "./topic.ts";

export interface QueueConfig {
  readonly topic: string;
  readonly password?: string;
  readonly capacity?: number;
  /** The location of the topic. Default: in the process. */
  readonly server?: Topic;
  /** Sends wait for replies. */
  readonly replies?: boolean;
}

/** Hooks that break the reference connector. */
export interface Fault {
  readonly consumer?: (inner: Consumer, context: OpenContext, config: QueueConfig) => Consumer;
  readonly publisher?: (inner: Publisher, context: OpenContext, config: QueueConfig) => Publisher;
  readonly context?: Partial<OpenContext>;
  readonly input?: Partial<InputCapabilities>;
  readonly output?: Partial<OutputCapabilities>;
  readonly schema?: ConfigSchema<QueueConfig>;
  /** Adds a backlog probe. */
  readonly backlog?: (topic: Topic) => BacklogProbe;
  /** Replaces the result of the probe. */
  readonly probe?: (topic: Topic, config: QueueConfig) => readonly ProbeResult[];
}

const KEYS: Readonly<Record<string, string>> = {
  topic: "string",
  password: "string",
  capacity: "number",
  replies: "boolean",
  server: "object",
};

export const QUEUE_SCHEMA: ConfigSchema<QueueConfig> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate(value) {
      const issues = Object.entries(value as object)
        .filter(([key, member]) => KEYS[key] !== typeof member)
        .map(([key]) => ({ message: `"${key}" is unknown or has the wrong type`, path: [key] }));
      return issues.length > 0 ? { issues } : { value: value as QueueConfig };
    },
    jsonSchema: { input: () => ({ properties: { password: { type: "string", secret: true } } }) },
  },
};

const REJECTED = failed(new MqbError("MQB_QUEUE_REJECTED", "permanent", "the queue rejects this message"));

/** A correct in-process queue connector with acks, nacks, unordered commits and replies. */
export function queuePlugin(fault: Fault = {}): Plugin {
  const queue = defineEndpoint<QueueConfig>({
    description: "An in-memory queue for tests.",
    schema: fault.schema ?? QUEUE_SCHEMA,
    input: {
      capabilities: (config) => ({
        redelivery: "durable",
        orderedCommit: false,
        replies: config.replies === true,
        stableIds: true,
        positions: "none",
        bounded: true,
        ...fault.input,
      }),
      readOnly: true,
      open(config, context) {
        if (config.topic === "") throw new MqbError("MQB_QUEUE_NO_TOPIC", "config", "the topic has no name");
        const consumer = new QueueConsumer(topicOf(config, context), config, { ...context, ...fault.context });
        return fault.consumer?.(consumer, context, config) ?? consumer;
      },
    },
    output: {
      capabilities: (config) => ({
        confirms: true,
        replies: config.replies === true,
        ordered: false,
        idempotent: false,
        ...fault.output,
      }),
      open(config, context) {
        const publisher = new QueuePublisher(topicOf(config, context), config);
        return fault.publisher?.(publisher, context, config) ?? publisher;
      },
    },
    ...(fault.backlog && { openBacklog: (config, context) => fault.backlog!(topicOf(config, context)) }),
    commands: {
      async probe(config: QueueConfig, context: OpenContext) {
        const topic = topicOf(config, context);
        return fault.probe?.(topic, config) ?? [{ check: "exists", ok: true, detail: `${topic.waiting.length} wait` }];
      },
    },
  });
  return definePlugin({ name: "reference", apiVersion: API_VERSION, endpoints: { queue } });
}

export function topicOf(config: QueueConfig, context: OpenContext): Topic {
  return config.server ?? context.local(`queue ${config.topic}`, () => new Topic(config.capacity));
}

class QueueConsumer implements Consumer {
  readonly isRequest = (): boolean => true;
  private readonly topic: Topic;
  private readonly config: QueueConfig;
  private readonly draining: boolean;
  private backlog: number;
  private readonly closing = new AbortController();
  private readonly inFlight = new Set<Entry>();

  constructor(topic: Topic, config: QueueConfig, context: OpenContext) {
    this.topic = topic;
    this.config = config;
    this.draining = context.drain !== undefined;
    this.backlog = context.drain?.endsAtBacklog ? topic.waiting.length : Infinity;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    const stop = AbortSignal.any([signal, this.closing.signal]);
    while (this.topic.waiting.length === 0 && !stop.aborted && !this.draining) await this.topic.changed(stop);
    if (this.draining && (this.topic.waiting.length === 0 || this.backlog <= 0)) throw endOfInput();
    const entries = stop.aborted ? [] : this.topic.take(max);
    this.backlog -= entries.length;
    for (const entry of entries) this.inFlight.add(entry);
    return {
      batch: batchOf(entries.map((entry) => entry.message)),
      commit: async (dispositions) => {
        const nacked: Entry[] = [];
        entries.forEach((entry, i) => {
          if (!this.inFlight.delete(entry)) return;
          const disposition = dispositions?.[i];
          if (disposition?.type === "nack") nacked.push(entry);
          else if (disposition?.type === "reply") entry.reply?.(disposition.message);
        });
        this.backlog += nacked.length;
        if (nacked.length > 0) this.topic.requeue(nacked);
      },
    };
  }

  async close(): Promise<void> {
    this.closing.abort();
    this.topic.requeue([...this.inFlight]);
    this.inFlight.clear();
  }

  status() {
    return { healthy: !this.closing.signal.aborted, target: this.config.topic, pending: this.topic.waiting.length };
  }
}

class QueuePublisher implements Publisher {
  private readonly topic: Topic;
  private readonly config: QueueConfig;

  constructor(topic: Topic, config: QueueConfig) {
    this.topic = topic;
    this.config = config;
  }

  async send(batch: Iterable<Message>, signal: AbortSignal): Promise<readonly Outcome[]> {
    const outcomes: Promise<Outcome>[] = [];
    for (const message of batch) {
      if (message.text() === "reject me") {
        outcomes.push(Promise.resolve(REJECTED));
        continue;
      }
      while (!this.topic.hasCapacity && !signal.aborted) await this.topic.changed(signal);
      if (signal.aborted) outcomes.push(Promise.resolve(failed(signal.reason)));
      else outcomes.push(this.config.replies ? this.request(message) : this.put(message));
    }
    return Promise.all(outcomes);
  }

  async flush(): Promise<void> {}

  async close(): Promise<void> {}

  status() {
    return { healthy: true, target: this.config.topic };
  }

  private async put(message: Message): Promise<Outcome> {
    this.topic.put({ message });
    return ACCEPTED;
  }

  private request(message: Message): Promise<Outcome> {
    return new Promise((resolve) => this.topic.put({ message, reply: (response) => resolve(replied(response)) }));
  }
}
