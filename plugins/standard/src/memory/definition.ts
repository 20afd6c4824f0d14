import {
  type CheckContext,
  defineEndpoint,
  Destination,
  type Diagnostic,
  Diagnostics,
  errors,
  field,
  type InputCapabilities,
  integer,
  isTemplate,
  milliseconds,
  type OpenContext,
  type OutputCapabilities,
  type Publisher,
  sessionKey,
} from "@mqb/sdk";
import { checkDestination, TemplatedPublisher } from "@mqb/sdk/unstable";
import * as z from "zod";
import { parseAddress } from "./address.ts";
import { MemoryConsumer } from "./consumer.ts";
import { IpcConsumer } from "./ipc/consumer.ts";
import { probeIpc } from "./ipc/probe.ts";
import { IpcPublisher } from "./ipc/publisher.ts";
import type { Subscriber } from "./log.ts";
import { MemoryPublisher } from "./publisher.ts";
import { RequestPublisher } from "./request-publisher.ts";
import { DEFAULT_CAPACITY, Topic } from "./topic.ts";
import { saveUnreadAtStop } from "./unread.ts";

const name = z.string().nullish();

const memorySchema = z
  .strictObject({
    topic: name.meta({
      description:
        "Topic name, shared by the routes of one bridge. `ipc://NAME`, `ipc:///PATH`, `unix:///PATH` and, on Windows, `pipe://NAME` connect processes. Required unless `url` is set. An output accepts a template for an in-process topic.",
      "x-mqb-template": "required",
      examples: ["orders", "memory://orders", "ipc:///run/app/orders.sock"],
    }),
    url: name.meta({ description: "Alias of `topic`.", "x-mqb-template": "required" }),
    capacity: integer(1).nullish().meta({
      default: DEFAULT_CAPACITY,
      description:
        "Topic capacity in batches; a full topic blocks the sender. The largest value among the topic's endpoints applies. For IPC, the maximum number of batches that the input reads ahead.",
    }),
    subscribe_mode: field(z.boolean(), false, {
      description: "Delivers every message to every input of the topic, instead of to one of them.",
    }),
    request_reply: field(z.boolean(), false, {
      description: "Output: wait for a reply to each message, matched by `correlation_id`.",
    }),
    request_timeout_ms: field(milliseconds(1), 30_000, { description: "Output: reply timeout." }),
    enable_nack: z.boolean().nullish().meta({
      description:
        "Input: requeue messages that fail or are unsettled when the input closes; otherwise they become dead letters. Default: `true` for IPC, otherwise `false`.",
    }),
  })
  .meta({ "x-mqb-source": { identifiedBy: ["topic"], mustMatch: ["subscribe_mode"] } })
  .transform(({ topic, url, capacity, enable_nack: nack, ...rest }, context) => {
    const reportIssue = (at: string, message: string): never => {
      context.addIssue({ code: "custom", path: [at], message });
      return z.NEVER;
    };
    const at = topic == null && url != null ? "url" : "topic";
    if (topic != null && url != null) return reportIssue("url", "`url` is an alias of `topic`: set only one of them");
    const configured = topic ?? url;
    if (configured == null) return reportIssue("topic", "a memory endpoint needs a `topic`");
    const address = parseAddress(configured);
    if ("error" in address) return reportIssue(at, address.error);
    return {
      ...rest,
      topic: address.topic,
      ...(nack == null ? {} : { enable_nack: nack }),
      ...(capacity == null ? {} : { capacity }),
      ...(address.ipc ? { ipc: address.ipc } : {}),
    };
  });

/** Memory endpoint configuration. */
export type MemoryConfig = z.input<typeof memorySchema>;
type MemorySettings = z.output<typeof memorySchema>;

export const memory = defineEndpoint({
  description: "An in-memory topic that connects routes, or a local socket that connects processes",
  schema: memorySchema,
  label: ({ topic }) => `memory://${topic}`,
  input: {
    readOnly: "a received message is never delivered again",
    capabilities: (config): Partial<InputCapabilities> => ({
      // A subscriber's unsettled messages survive a reconnect but not a route restart. IPC has no acks, so messages
      // that a process has read are lost if it exits.
      redelivery: redeliveryOf(config),
      orderedCommit: false,
      order: config.subscribe_mode || config.ipc ? "kept" : "single-reader",
      replies: !config.ipc,
      stableIds: true,
      positions: "none",
      bounded: false,
    }),
    hints: (config) => ({
      messaging: { destination: config.topic },
      durableSetting: redelivers(config) || config.subscribe_mode || config.ipc ? undefined : "enable_nack: true",
    }),
    open(config, context) {
      const { ipc, capacity } = config;
      const enableNack = redelivers(config);
      if (ipc) return IpcConsumer.open(ipc, { capacity, enableNack }, context);
      const topic = topicOf(config, context);
      const source = config.subscribe_mode ? subscribe(topic, context) : topic.asQueue();
      saveUnreadAtStop(topic, source, context);
      const { log, closing, keepsOrder } = context;
      return new MemoryConsumer(topic, source, { enableNack, log, closing, keepsOrder });
    },
  },
  output: {
    capabilities: (config): OutputCapabilities => ({
      // The socket buffer accepts data that the consumer may never read.
      confirms: !config.ipc,
      replies: config.request_reply,
      ordered: false,
      idempotent: false,
      // The route that reads the topic may save a message, but only this one knows which broker delivered it.
      savesMetadata: true,
      unsafeBufferReuse: config.ipc !== undefined,
    }),
    hints: ({ topic }) => ({ messaging: { destination: topic } }),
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
      const destination = new Destination(template, { clock: context.clock, target: template }, validate);
      return new TemplatedPublisher({ destination, target: template, open }, context);
    },
  },
  check,
  commands: {
    traits: (written) => ({ replies: written["request_reply"] === true }),
    probe: async ({ topic, ipc }, context) =>
      ipc
        ? await probeIpc(ipc, context)
        : [{ check: "reachable", ok: true, detail: `topic ${topic} of this process`, identity: `memory ${topic}` }],
  },
});

function openPublisher(config: MemorySettings, context: OpenContext): Publisher {
  const topic = topicOf(config, context);
  if (config.subscribe_mode) topic.asLog();
  const publisher = new MemoryPublisher(topic, context);
  return config.request_reply ? new RequestPublisher(publisher, config.request_timeout_ms, context) : publisher;
}

function topicOf(config: MemorySettings, context: OpenContext): Topic {
  const topic = context.local(`memory topic ${config.topic}`, () => new Topic(config.topic));
  topic.grow(config.capacity);
  return topic;
}

const SUBSCRIBER = sessionKey<Subscriber>("memory subscriber");

/** Returns this endpoint's subscription, which survives reconnects. */
function subscribe(topic: Topic, context: OpenContext): Subscriber {
  const subscriber = context.session.ensure(SUBSCRIBER, () => topic.subscriber());
  const missed = subscriber.join();
  if (missed > 0) {
    context.log.warn(
      `${missed} batch(es) of the memory topic ${topic.name} were missed while the route was reconnecting`,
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
  const report = new Diagnostics(checkDestination(topic, "topic", side));
  for (const name of unsupported) {
    const message = `"${name}" of a memory endpoint does not work between processes (${topic})`;
    report.error(name, message, "IPC is one-way, from publishers to one consumer; use a broker instead");
  }
  if (unsupported.length > 0) return report.all;
  const ignored = (name: string, level: "warning" | "note"): void => {
    const message = `"${name}" of a memory endpoint does nothing on an ${side}${ipc ? " between processes" : ""}`;
    report.noEffect(name, message, `it belongs to the ${side === "input" ? "output" : "input"} of the topic`, level);
  };
  if (side === "input" && config.request_reply) ignored("request_reply", "warning");
  if (side === "output" && config.enable_nack) ignored("enable_nack", "warning");
  if (side === "output" && ipc && config.capacity !== undefined) ignored("capacity", "note");
  return report.all;
}

function redeliveryOf(config: MemorySettings): InputCapabilities["redelivery"] {
  if (!redelivers(config)) return "none";
  if (config.ipc) return "in-process";
  return config.subscribe_mode ? "none" : "durable";
}
