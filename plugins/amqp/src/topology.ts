import {
  claimSubscription,
  type ClientContext,
  type ConnectorContext,
  errors,
  freshId,
  hasTokens,
  provision,
  sessionKey,
  type Side,
} from "@mqb/sdk";
import { addressOf, type ProbeContext, type ProbeResult } from "@mqb/sdk/commands";
import type { Channel, Replies } from "amqplib";
import type { Client } from "./client.ts";
import { type Config, parseUrls } from "./config.ts";
import { ACCESS_REFUSED, NOT_FOUND, PRECONDITION_FAILED, replyCode } from "./errors.ts";

type Context = ConnectorContext<Config, Client>;

/** The names that an endpoint uses, with defaults applied. */
export function namesOf(config: Config, route: string): { queue: string; exchange: string; routingKey: string } {
  const queue = config.queue ?? route;
  if (!config.subscribe_mode) return { queue, exchange: config.exchange, routingKey: config.routing_key ?? queue };
  return { queue, exchange: config.exchange || queue, routingKey: config.routing_key ?? "" };
}

export function describeTarget(config: Config, { route, side }: { route: string; side?: Side }): string {
  const { queue, exchange, routingKey } = namesOf(config, route);
  const urls = parseUrls(config.url);
  const [url] = urls;
  const usesExchange = config.subscribe_mode || (exchange !== "" && side !== "input");
  const name = usesExchange ? `exchange "${exchange}"` : `queue "${side === "input" ? queue : routingKey}"`;
  return url ? `${name} at ${url.protocol}//${urls.map(({ host }) => host).join(",")}${url.pathname}` : name;
}

/** Uses a temporary channel, because the broker closes a channel after a failed operation. */
export async function withChannel<T>({ connection }: Client, use: (channel: Channel) => Promise<T>): Promise<T> {
  const channel = await connection.createChannel();
  // The operation rejects with the same error.
  channel.on("error", () => {});
  const result = await use(channel);
  await channel.close();
  return result;
}

/** Existing queues and exchanges are never redeclared, which would fail unless all of their arguments match. */
async function isMissing(client: Client, check: (channel: Channel) => Promise<unknown>): Promise<boolean> {
  try {
    await withChannel(client, check);
    return false;
  } catch (error) {
    // A user may be allowed to publish or consume, but not to inspect.
    if (replyCode(error) !== NOT_FOUND && replyCode(error) !== ACCESS_REFUSED) throw error;
    return replyCode(error) === NOT_FOUND;
  }
}

type Operation = (channel: Channel) => Promise<unknown>;

/** Resolves with whether the queue or exchange was created. */
async function ensure(context: Context, name: string, check: Operation, declare: Operation): Promise<boolean> {
  const { client, config, target } = context;
  const result = await provision(context, {
    name,
    // A restart of the broker deletes what is not durable.
    isTransient: config.no_persistence,
    async find() {
      if (!(await isMissing(client, check))) return "found";
      if (!config.no_declare_queue) return undefined;
      const isDrained = context.side === "input" && context.drain !== undefined;
      const hint = `check the name and the virtual host${isDrained ? "" : ", or set no_declare_queue=false to create it"}`;
      throw errors.NOT_FOUND({ target, reason: `${name} does not exist` }, { hint });
    },
    create: () => withChannel(client, declare).then(() => "created"),
  });
  return result === "created";
}

/** A URI has only strings, but the broker requires numbers and booleans for all arguments that are not names. */
function queueArguments(config: Config): Record<string, unknown> {
  const typed = ([name, value]: [string, unknown]) => {
    if (name.startsWith("x-dead-letter-")) return [name, String(value)];
    return [name, typeof value === "string" && /^(?:0|-?[1-9]\d*|true|false)$/.test(value) ? JSON.parse(value) : value];
  };
  return Object.fromEntries(Object.entries(config.arguments ?? {}).map(typed));
}

function ensureQueue(context: Context, queue: string): Promise<boolean> {
  const durable = !context.config.no_persistence;
  const declare: Operation = (channel) =>
    channel.assertQueue(queue, { durable, arguments: queueArguments(context.config) });
  return ensure(context, `the queue "${queue}"`, (channel) => channel.checkQueue(queue), declare);
}

function ensureExchange(context: Context, exchange: string): Promise<boolean> {
  const { config } = context;
  const type = config.subscribe_mode && config.routing_key == null ? "fanout" : "topic";
  const declare: Operation = (channel) => channel.assertExchange(exchange, type, { durable: !config.no_persistence });
  return ensure(context, `the exchange "${exchange}"`, (channel) => channel.checkExchange(exchange), declare);
}

/** Creates what an input needs, and returns the queue to consume. */
export async function declareInput(context: Context): Promise<string> {
  const { client, config } = context;
  const { queue, exchange, routingKey } = namesOf(config, context.route);
  if (config.subscribe_mode) {
    await ensureExchange(context, exchange);
    const temporary = `mq-bridge-${queue.slice(0, 64)}-${freshId()}`;
    await withChannel(client, async (channel) => {
      const options = { durable: false, exclusive: true, autoDelete: true, arguments: queueArguments(config) };
      await channel.assertQueue(temporary, options);
      await channel.bindQueue(temporary, exchange, routingKey);
    });
    return temporary;
  }
  const isNew = await ensureQueue(context, queue);
  if (exchange && !config.no_declare_queue) {
    await ensureExchange(context, exchange);

    const broker = Object.values(addressOf(config.url, 5672, 5671)).join("/");
    const source = `"${routingKey}" from exchange "${exchange}"`;
    if (await claimSubscription(context, { holder: "queue", name: queue, broker, source, isNew })) {
      const reason = "the queue of an earlier run was deleted, with any messages that it had";
      context.reportDropped("(unknown)", errors.MESSAGES_LOST({ target: context.target, reason }));
    }
    await withChannel(client, (channel) => channel.bindQueue(queue, exchange, routingKey)).catch((cause: unknown) => {
      if (replyCode(cause) !== ACCESS_REFUSED) throw cause;
      const hint =
        "if the binding exists, set no_declare_queue; otherwise grant write on the queue and read on the exchange";
      throw errors.PERMISSION_DENIED({ target: context.target, reason: "it cannot be bound" }, { cause, hint });
    });
  }
  return queue;
}

/**
 * Whether a quorum queue was declared with a dead-letter exchange. RabbitMQ names that argument when it rejects a declaration
 * without it; the negative length keeps the request from creating a queue. An exchange that a policy sets cannot be seen, nor
 * can any without the configure permission.
 */
export async function hasDeadLetterExchange(client: Client, queue: string): Promise<boolean> {
  const options = { durable: true, arguments: { "x-queue-type": "quorum", "x-max-length": -1 } };
  return await withChannel(client, (channel) => channel.assertQueue(queue, options)).then(
    () => false,
    (error: unknown) => String(error).includes("inequivalent arg 'x-dead-letter-exchange'"),
  );
}

/** `unknown` stands for another type, another broker, or RabbitMQ before 3.10.8. */
export type QueueType = "classic" | "quorum" | "stream" | "unknown";

/** The type of an input's queue, if the input has determined it. */
export const QUEUE_TYPE = sessionKey<QueueType>("queue type");

/**
 * AMQP cannot query the type of a queue, but RabbitMQ names it when it rejects a consumer. This request is invalid for every
 * type: a stream requires a prefetch limit, and the others do not accept an offset. It needs only the read permission, and
 * neither delivers a message nor triggers an auto-delete.
 */
export async function queueType(client: Client, queue: string): Promise<QueueType> {
  const { product, version = "" } = client.connection.connection.serverProperties;
  // RabbitMQ 3.9.9 ignores the offset and delivers the whole queue, and other brokers could do so too.
  if (product !== "RabbitMQ" || version.localeCompare("3.10.8", "en", { numeric: true }) < 0) return "unknown";
  try {
    await withChannel(client, (channel) =>
      channel.consume(queue, () => {}, { arguments: { "x-stream-offset": "next" } }),
    );
    return "unknown";
  } catch (error) {
    if (replyCode(error) !== PRECONDITION_FAILED) throw error;
    const text = String(error);
    if (text.includes("PRECONDITION_FAILED - consumer prefetch count is not set")) return "stream";
    return (/of queue type rabbit_(classic|quorum)_queue"$/.exec(text)?.[1] as QueueType | undefined) ?? "unknown";
  }
}

/** Whether an output addresses one queue by its name, and not by a routing key or template. */
function namesQueue(config: Config): boolean {
  return !config.subscribe_mode && config.routing_key == null && !hasTokens(config.queue ?? "");
}

/** Creates what an output needs. The bindings of an existing exchange are left to its consumers. */
export async function declareOutput(context: Context): Promise<void> {
  const { queue, exchange } = namesOf(context.config, context.route);
  if (exchange && !(await ensureExchange(context, exchange))) return;
  if (!namesQueue(context.config)) return;
  await ensureQueue(context, queue);
  if (exchange) await withChannel(context.client, (channel) => channel.bindQueue(queue, exchange, queue));
}

export async function probe({
  client,
  config,
  route,
  side,
}: ClientContext<Config, Client> & ProbeContext): Promise<ProbeResult[]> {
  const { queue, exchange } = namesOf(config, route);
  const missing = (name: string): ProbeResult =>
    config.no_declare_queue
      ? { check: "exists", ok: false, detail: `${name} does not exist`, hint: "create it, or remove no_declare_queue" }
      : { check: "exists", ok: true, detail: `${name} does not exist and will be created` };
  const results: ProbeResult[] = [];
  if (exchange) {
    const name = `exchange "${exchange}"`;
    const absent = await isMissing(client, (channel) => channel.checkExchange(exchange));
    results.push(absent ? missing(name) : { check: "exists", ok: true, detail: `${name} exists` });
  }
  if (side === "input" ? !config.subscribe_mode : !exchange && namesQueue(config)) {
    let state: Replies.AssertQueue | undefined;
    const absent = await isMissing(client, async (channel) => (state = await channel.checkQueue(queue)));
    const counts = state && `has ${state.messageCount} ready messages and ${state.consumerCount} consumers`;
    const detail = `queue "${queue}" ${counts ?? "cannot be inspected by this user"}`;
    const identity = describeTarget(config, { route, side: "input" });
    results.push({ ...(absent ? missing(`queue "${queue}"`) : { check: "exists", ok: true, detail }), identity });
  }
  return results;
}
