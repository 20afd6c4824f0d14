import {
  type CheckContext,
  checkDestination,
  type Diagnostic,
  defineEndpoint,
  errors,
  type InputCapabilities,
  isTemplate,
  type OpenContext,
  type OutputCapabilities,
  type Publisher,
  TemplatedPublisher,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { type MemorySettings, memorySchema } from "./config.ts";
import { MemoryConsumer } from "./consumer.ts";
import { IpcConsumer } from "./ipc/consumer.ts";
import { probeIpc } from "./ipc/probe.ts";
import { IpcPublisher } from "./ipc/publisher.ts";
import type { Subscriber } from "./log.ts";
import { MemoryPublisher } from "./publisher.ts";
import { RequestPublisher } from "./request-publisher.ts";
import { Topic } from "./topic.ts";

export const memory = defineEndpoint({
  description: "An in-memory topic that connects routes, or a local socket that connects processes",
  schema: memorySchema,
  input: {
    readOnly: "a received message is never delivered again",
    capabilities: (config): Partial<InputCapabilities> => ({
      // A subscriber's unsettled messages survive a reconnect but not a route restart. IPC has no acks, so messages
      // that a process has read are lost if it exits.
      redelivery: redeliveryOf(config),
      orderedCommit: false,
      replies: !config.ipc,
      stableIds: true,
      positions: "none",
      bounded: false,
    }),
    hints: (config) =>
      redelivers(config) || config.subscribe_mode || config.ipc ? {} : { durableSetting: "enable_nack: true" },
    open(config, context) {
      const { ipc, capacity } = config;
      const enableNack = redelivers(config);
      if (ipc) return IpcConsumer.open(ipc, { capacity, enableNack }, context);
      const topic = topicOf(config, context);
      const source = config.subscribe_mode ? subscribe(topic, context) : topic.asQueue();
      const { route, log } = context;
      return new MemoryConsumer(topic, source, { enableNack, route, log });
    },
  },
  output: {
    capabilities: (config): OutputCapabilities => ({
      // The socket buffer accepts data that the consumer may never read.
      confirms: !config.ipc,
      replies: config.request_reply,
      ordered: false,
      idempotent: false,
      unsafeBufferReuse: config.ipc !== undefined,
    }),
    open(config, context) {
      if (config.ipc) return IpcPublisher.connect(config.ipc, context);
      const { topic: template } = config;
      if (!isTemplate(template)) return openPublisher(config, context);
      const open = (topic: string): Publisher => {
        // Messages must not create topics, which would hold them unread and without a limit.
        context.local(`memory topic ${topic}`, () => {
          throw errors.NOT_FOUND({ target: `the memory topic ${topic}` }, { hint: "add a route that reads it" });
        });
        return openPublisher({ ...config, topic }, context);
      };
      const validate = (name: string) => (name === "" ? "it is empty" : undefined);
      return new TemplatedPublisher({ template, target: template, validate, open }, context);
    },
  },
  check,
  probe: async ({ topic, ipc }, context) =>
    ipc
      ? await probeIpc(ipc, context)
      : [{ check: "reachable", ok: true, detail: `topic ${topic} of this process`, identity: `memory ${topic}` }],
});

function openPublisher(config: MemorySettings, context: OpenContext): Publisher {
  const topic = topicOf(config, context);
  if (config.subscribe_mode) topic.asLog();
  const publisher = new MemoryPublisher(topic, context);
  return config.request_reply ? new RequestPublisher(publisher, config.request_timeout_ms, context.clock) : publisher;
}

function topicOf(config: MemorySettings, context: OpenContext): Topic {
  const topic = context.local(`memory topic ${config.topic}`, () => new Topic(config.topic));
  topic.grow(config.capacity);
  return topic;
}

/** Returns this endpoint's subscription, which survives reconnects. */
function subscribe(topic: Topic, context: OpenContext): Subscriber {
  const key = `memory subscriber ${topic.name}`;
  const existing = context.session.get(key) as Subscriber | undefined;
  const subscriber = existing ?? topic.subscriber();
  context.session.set(key, subscriber);
  const missed = subscriber.join();
  if (missed > 0) {
    context.log.warn(
      `${missed} batch(es) of the memory topic ${topic.name} were missed while the route was reconnecting`,
      {
        route: context.route,
      },
    );
  }
  return subscriber;
}

/** Whether failed messages are requeued. This is the default for IPC. */
function redelivers({ ipc, enable_nack: nack }: MemorySettings): boolean {
  return nack ?? ipc !== undefined;
}

function check(config: MemorySettings, { side }: CheckContext): Diagnostic[] {
  const { ipc, topic } = config;
  const unsupported = ipc ? (["subscribe_mode", "request_reply"] as const).filter((name) => config[name]) : [];
  if (unsupported.length > 0) {
    return unsupported.map((name) => ({
      level: "error",
      path: [name],
      code: "MQB_STANDARD_MEMORY_ONE_WAY",
      message: `"${name}" of a memory endpoint does not work between processes (${topic})`,
      hint: "IPC is one-way, from publishers to one consumer; use a broker instead",
    }));
  }
  const other = side === "input" ? "output" : "input";
  const ignoredOption = (name: string, level: "warning" | "note"): Diagnostic => ({
    level,
    path: [name],
    code: "MQB_STANDARD_MEMORY_WRONG_SIDE",
    message: `"${name}" of a memory endpoint does nothing on an ${side}${ipc ? " between processes" : ""}`,
    hint: `it belongs to the ${other} of the topic`,
  });
  const diagnostics = checkDestination(topic, "topic", side);
  if (side === "input" && config.request_reply) diagnostics.push(ignoredOption("request_reply", "warning"));
  if (side === "output" && config.enable_nack) diagnostics.push(ignoredOption("enable_nack", "warning"));
  if (side === "output" && ipc && config.capacity !== undefined) diagnostics.push(ignoredOption("capacity", "note"));
  return diagnostics;
}

function redeliveryOf(config: MemorySettings): InputCapabilities["redelivery"] {
  if (!redelivers(config)) return "none";
  if (config.ipc) return "in-process";
  return config.subscribe_mode ? "none" : "durable";
}
