import type { ConnectorContext, Poller } from "@mqb/sdk";
import {
  asBuffer,
  batchSink,
  Destination,
  errors,
  Message,
  Mutex,
  Notifier,
  OmittedMetadata,
  pollSource,
  sessionKey,
} from "@mqb/sdk";
import { CommandWriter } from "./command-writer.ts";
import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";

type Context = ConnectorContext<Config, Client>;

interface Element {
  readonly value: Buffer;
  /** Its index in the list when it was read. */
  readonly index: number;
}

/** How long a read waits for the acks of the previous one. */
const ACK_WAIT_MS = 100;
const WAS_READ = sessionKey("redis list was read");

/** Reads a list from its head. */
export const listSource = pollSource<Config, Client, Element>({
  capabilities: ({ delete_acked }) => ({
    redelivery: delete_acked ? "durable" : "in-process",
    orderedCommit: false,
    order: delete_acked ? "single-reader" : "kept",
    bounded: true,
    advances: delete_acked,
  }),
  hints: () => ({ durableSetting: "delete_acked: true" }),
  readOnly: true,
  toMessage: ({ value }) => new Message(value),
  async open(context) {
    const { client, config, target } = context;
    await requireList(context, config.list!);
    const locate = ({ index }: Element): string => `the element read at index ${index} of list ${config.list}`;
    if (!config.delete_acked || context.readOnly) return { ...(await openSnapshot(context)), locate };
    const poller = { ...openQueue(context), locate };
    if (!context.drain?.endsAtBacklog) return poller;
    const length = await client.llen(config.list!);
    if (length === 0) context.log.warn(`${target} is empty or does not exist`);
    return { ...poller, backlogEnd: length };
  },
});

/** One command reads the whole list, because its indexes shift when another client pushes or pops. */
async function openSnapshot({ client, config, drain, readOnly, session, target }: Context): Promise<Poller<Element>> {
  if (!drain && !readOnly) {
    const hint = "set exit_on_empty: true to read it once, or delete_acked: true to take its elements as they arrive";
    throw errors.INVALID_CONFIG({ target, reason: "a list has no position from which to follow it" }, { hint });
  }
  if (!session.has(WAS_READ) && (await client.lrangeBuffer(config.list!, 0, 0)).length === 0)
    throw errors.NOT_FOUND(
      { target, reason: "the key does not exist" },
      { hint: "check its name and the database number" },
    );
  return {
    keepsItems: true,
    async poll() {
      if (session.has(WAS_READ)) return [];
      const elements = await client.lrangeBuffer(config.list!, 0, -1);
      session.set(WAS_READ, true);
      return elements.map((value, index) => ({ value, index }));
    },
  };
}

/**
 * An element stays in the list until its ack removes it by value, so a crash keeps the order. Each read starts at the head and
 * skips the unacknowledged elements by value, because another client's push can shift the indexes.
 */
function openQueue({ client, config, clock }: Context): Poller<Element> {
  const list = config.list!;
  const acked = new Notifier(clock);
  const commands = new Mutex();
  const unacked = new Set<Element>();
  /** The number of elements that have outlasted a wait, such as failing ones. Later reads do not wait for them. */
  let overdue = 0;

  async function read(max: number): Promise<Element[]> {
    const held = Map.groupBy(unacked, ({ value }) => value.toString("latin1"));
    const values = await client.lrangeBuffer(list, 0, unacked.size + max - 1);
    const elements = values
      .map((value, index) => ({ value, index }))
      .filter(({ value }) => held.size === 0 || !held.get(value.toString("latin1"))?.pop());
    for (const element of elements) unacked.add(element);
    return elements;
  }

  async function remove(elements: readonly Element[]): Promise<void> {
    const pipeline = client.pipeline();
    for (const { value } of elements) pipeline.lrem(list, 1, value);
    for (const [error] of (await pipeline.exec())!) if (error) throw error;
    for (const element of elements) unacked.delete(element);
    acked.notify();
  }

  return {
    async poll(max, signal) {
      // Waiting saves transferring the previous batch again.
      await acked.until(() => unacked.size <= overdue, signal, ACK_WAIT_MS);
      overdue = unacked.size;
      return signal.aborted ? [] : commands.run(() => read(max));
    },
    ack: (elements) => commands.run(() => remove(elements)),
    isBlocked: () => unacked.size > 0,
  };
}

/** Appends each payload to a list. */
export const listSink = batchSink<Config, Client, { readonly list: string; readonly element: Buffer }>({
  capabilities: () => ({ confirms: true, unsafeBufferReuse: true }),
  async open(context) {
    const lists = new Destination(context.config.list!, context, (name) => (name === "" ? "it is empty" : undefined));
    if (lists.constant !== undefined) await requireList(context, lists.constant);
    const omitted = new OmittedMetadata(context);
    const commands = await CommandWriter.load();
    return {
      limits: { messages: 1024 },
      groupBy: ({ list }) => list,
      toRecord(batch, index) {
        omitted.reportAll(batch.metadata(index), "a list has only payloads");
        return { list: lists.resolve(batch, index), element: asBuffer(batch.payload(index)) };
      },
      async write(records) {
        const elements = records.map(({ element }) => element);
        await commands.call(context.client, ["rpush", records[0]!.list], elements);
        await context.client.awaitReplicas?.();
      },
    };
  },
});

async function requireList({ client, target }: Context, list: string): Promise<void> {
  await client.llen(list).catch((error: Error) => {
    if (error.message.startsWith("NOPERM")) return;
    if (!error.message.startsWith("WRONGTYPE")) throw error;
    throw errors.INVALID_CONFIG(
      { target, reason: "the key is not a list" },
      { hint: "for a stream, write stream=NAME" },
    );
  });
}
