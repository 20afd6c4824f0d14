import {
  batchOf,
  checkpointKey,
  type ConnectorContext,
  type CursorReader,
  cursorSource,
  errors,
  MqbError,
  Notifier,
  type Page,
  sessionKey,
  stateStorage,
  storedCheckpoint,
} from "@mqb/sdk";
import { addressOf } from "@mqb/sdk/commands";
import { readDateTime, readDuration } from "@mqb/sdk/tables";
import type { Channel, ConsumeMessage } from "amqplib";
import { capabilities } from "./capabilities.ts";
import type { Client } from "./client.ts";
import { type Config, INTERVAL } from "./config.ts";
import { toMessage } from "./convert.ts";
import { replier } from "./reply.ts";
import { namesOf, withChannel } from "./topology.ts";

type Context = ConnectorContext<Config, Client>;
/** A value of the consumer argument `x-stream-offset`. */
type Start = string | { readonly "!": "long" | "timestamp"; readonly value: number };

/** Where reading starts without a position, and the last offset of a drain. */
interface Range {
  readonly first: number;
  last: number;
  /** The offsets below this one were delivered or reported as lost. */
  checkedUntil?: number;
}

/** How long the broker may take to deliver an existing message, after it has responded to a later request. */
const SILENCE_MS = 500;
/** The same limit if the broker reports that the stream has messages. */
const DELIVERY_TIMEOUT_MS = 10_000;
const MAX_PREFETCH = 65_535;
const RANGE = sessionKey<Range>("stream range");

const offsetOf = ({ properties }: ConsumeMessage): number => Number(properties.headers?.["x-stream-offset"]);
const isFixedStart = ({ stream_offset }: Config): boolean => /^(?:first|\d+)$/.test(String(stream_offset));
const atOffset = (value: number): Start => ({ "!": "long", value });

/** Reads a stream queue, which keeps its messages. The position is the offset of the last message, or -1 before the first. */
export const stream = cursorSource<Config, Client>({
  capabilities,
  checkpoint(config, context) {
    const { cursor_id: id, checkpoint_store: store } = config;
    if (id == null || store == null) return undefined;
    const { queue } = namesOf(config, context.route);
    const key = checkpointKey(queue, id);
    const parse = (text: string): string => {
      if (/^(?:-1|\d+)$/.test(text)) return text;
      throw new Error("expected the offset of the last message that was read");
    };
    const open = async () => stateStorage(await context.openStore(store, { purpose: "checkpoint", namespace: "amqp" }));
    const { server, path } = addressOf(config.url, 5672, 5671);
    return storedCheckpoint({ key, source: `amqp:${queue}`, location: `${server}/${path}`, parse, open }, () =>
      context.clock.now(),
    );
  },
  async open(context, position) {
    const range = context.session.get(RANGE) ?? (await findRange(context, position));
    context.session.set(RANGE, range);
    return new StreamReader(context, range);
  },
});

async function findRange(context: Context, position: string | undefined): Promise<Range> {
  const { config, target } = context;
  const last = await lastOffset(context);
  if (position !== undefined) {
    const first = Number(position) + 1;
    if (first > last + 1) {
      const reason = `${target} ends before offset ${position}, so it was created again`;
      const message = `the checkpoint "${config.cursor_id ?? ""}" is invalid: ${reason}`;
      const hint = "replace it with mqb checkpoint set, or delete it with mqb checkpoint reset";
      throw new MqbError("MQB_CHECKPOINT_INVALID", "config", message, { hint });
    }
    return { first, last };
  }
  const start = String(config.stream_offset);
  if (last < 0) return { first: Number(start) || 0, last };
  if (config.peek_last != null) return { first: await startOfLast(context, config.peek_last, last), last };
  if (start === "first") return { first: 0, last };
  if (start === "next") return { first: last + 1, last };
  if (/^\d+$/.test(start)) return { first: Number(start), last };
  const [first = last + 1] = await sample(context, toBrokerStart(start), 1);
  return { first, last };
}

/** Converts a time or an age to the broker's form, which has whole seconds. Rounding never skips a message. */
function toBrokerStart(start: string): Start {
  if (start === "last" || INTERVAL.test(start)) return start;
  const time = readDateTime(start);
  if (time) return { "!": "timestamp", value: Math.max(0, Math.floor(time.epochMilliseconds / 1000)) };
  return `${Math.ceil(readDuration(start)! / 1000)}s`;
}

/** Returns -1 for an empty stream. The message count cannot tell, because it is several seconds old. */
async function lastOffset(context: Context): Promise<number> {
  return (await sample(context, "last", MAX_PREFETCH)).at(-1) ?? -1;
}

/** The offsets that stream clients store in the stream have offsets too, so counting back from the end can fall short. */
async function startOfLast(context: Context, count: number, last: number): Promise<number> {
  for (let distance = count; ; distance *= 2) {
    const first = Math.max(last + 1 - distance, 0);
    const offsets = (await sample(context, atOffset(first), 1000, last)).filter((offset) => offset <= last);
    if (offsets.length >= count || first === 0) return offsets.at(-count) ?? 0;
  }
}

/**
 * Returns the offsets of the first chunk at `start`, up to `prefetch` of them, or of all messages up to the offset `through`.
 * The broker does not report that there is no message, so that takes a timeout.
 */
function sample(context: Context, start: Start, prefetch: number, through = -1): Promise<number[]> {
  const { client, config, clock, target } = context;
  const { queue } = namesOf(config, context.route);
  const { signal } = new AbortController();
  return withChannel(client, async (channel) => {
    const offsets: number[] = [];
    const arrived = new Notifier(clock);
    const isComplete = (): boolean => (offsets.at(-1) ?? -Infinity) >= through;
    const onDelivery = (delivery: ConsumeMessage | null): void => {
      if (!delivery) return;
      offsets.push(offsetOf(delivery));
      if (!isComplete()) channel.ack(delivery);
      arrived.notify();
    };
    await channel.prefetch(prefetch);
    await channel.consume(queue, onDelivery, { arguments: { "x-stream-offset": start } });
    // Starting a reader involves the stream's own process, which has then handled the first reader too. On the same channel,
    // the broker could deliver to the second reader before confirming it, which amqplib treats as a channel error.
    await withChannel(client, async (other) => {
      await other.prefetch(1);
      await other.consume(queue, () => {}, { arguments: { "x-stream-offset": "next" } });
    });
    const { messageCount } = await channel.checkQueue(queue);
    const mustArrive = through >= 0 || (messageCount > 0 && (start === "first" || start === "last"));
    while (!isComplete()) {
      const before = offsets.length;
      await arrived.wait(signal, mustArrive ? DELIVERY_TIMEOUT_MS : SILENCE_MS);
      await channel.checkQueue(queue);
      if (offsets.length > before) continue;
      if (mustArrive) throw errors.TIMEOUT({ target, reason: "the stream delivered none of its messages" });
      break;
    }
    // The broker sends a chunk at once, so the rest of it precedes this response.
    await channel.checkQueue(queue);
    return offsets;
  });
}

/**
 * Has at most one consumer, whose next message is the first one in `buffer` and has at least the offset `next`. A read from
 * another offset, after a nack, replaces it. An ack only opens the prefetch window, so messages are acked as they are read.
 */
class StreamReader implements CursorReader {
  readonly initialPosition: string | undefined;
  private readonly context: Context;
  private readonly range: Range;
  private readonly changed: Notifier;
  private readonly reply: ReturnType<typeof replier>;
  private channel: Channel | undefined;
  private buffer: ConsumeMessage[] = [];
  private next: number | undefined;
  private failure: unknown;
  private isRewound = false;

  constructor(context: Context, range: Range) {
    this.context = context;
    this.range = range;
    this.initialPosition = isFixedStart(context.config) ? undefined : String(range.first - 1);
    this.changed = new Notifier(context.clock);
    this.reply = replier(context);
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    const { context, range } = this;
    const { drain, config } = context;
    const from = after === undefined ? range.first : Number(after) + 1;
    this.isRewound = false;
    if (drain && from > range.last && !context.drain?.endsAtBacklog) range.last = await lastOffset(context);
    if (drain && from > range.last) return undefined;
    if (from !== this.next) await this.subscribe(from);
    await this.changed.until(() => this.buffer.length > 0 || this.failure !== undefined || this.isRewound, signal);
    if (this.failure) throw this.failure;
    const deliveries = this.buffer.splice(0, max);
    const last = deliveries.at(-1);
    if (!last) return undefined;
    this.channel!.ack(last, true);
    this.next = offsetOf(last) + 1;
    const offsets = deliveries.map(offsetOf);
    // A reader without a position starts at whatever is the oldest message by then.
    await this.reportRemoved(after === undefined && isFixedStart(config) ? offsets[0]! : from, offsets);
    return {
      batch: batchOf(
        deliveries.map((one) => toMessage(one, config.source_metadata || context.positions, config.keep_routing_key)),
      ),
      position: String(offsetOf(last)),
      positionBefore: (index) => String(offsets[index - 1]),
      reply: async (index, message) => await this.reply(deliveries[index]!, message),
    };
  }

  onRewind(): void {
    this.isRewound = true;
    this.changed.notify();
  }

  async close(): Promise<void> {
    const { channel } = this;
    this.channel = undefined;
    await channel?.close();
  }

  /**
   * Reports the unread messages that retention has removed. The broker skips them silently. The positions that stream clients
   * store leave gaps too, so a gap counts only if it precedes the oldest message.
   */
  private async reportRemoved(from: number, offsets: readonly number[]): Promise<void> {
    const { context, range } = this;
    let expected = Math.max(from, range.checkedUntil ?? 0);
    let oldest: number | undefined;
    for (const offset of offsets) {
      if (offset > expected) oldest ??= (await sample(context, "first", 1))[0] ?? 0;
      if (offset > expected && oldest !== undefined && oldest >= offset) {
        const reason = `its retention removed the offsets ${expected} to ${offset - 1}`;
        const hint = "raise x-max-age and x-max-length-bytes, so that the stream retains more than the longest backlog";
        const error = errors.MESSAGES_LOST({ target: context.target, reason }, { hint });
        context.reportDropped(String(expected), error, offset - expected);
      }
      range.checkedUntil = expected = Math.max(expected, offset + 1);
    }
  }

  private async subscribe(from: number): Promise<void> {
    const { client, config, route, target } = this.context;
    await this.close();
    const channel = await client.connection.createChannel();
    const buffer: ConsumeMessage[] = [];
    const fail = (error: unknown): void => {
      this.failure ??= error;
      this.changed.notify();
    };
    const onDelivery = (delivery: ConsumeMessage | null): void => {
      if (!delivery) fail(errors.UNAVAILABLE({ target, reason: "the broker canceled the consumer" }));
      // For an offset beyond the end, the broker starts at the end.
      else if (offsetOf(delivery) < from) channel.ack(delivery);
      else if (buffer.push(delivery) === 1) setImmediate(() => this.changed.notify());
    };
    channel.on("error", fail);
    this.channel = channel;
    this.buffer = buffer;
    this.next = from;
    await channel.prefetch(config.prefetch_count);
    await channel.consume(namesOf(config, route).queue, onDelivery, {
      arguments: { "x-stream-offset": atOffset(from) },
    });
  }
}
