import type { ConnectorContext, Poller } from "@mqb/sdk";
import {
  asBuffer,
  batchSink,
  Destination,
  errors,
  Message,
  Notifier,
  OmittedMetadata,
  pollSource,
  sessionKey,
} from "@mqb/sdk";
import type { Redis } from "ioredis";
import type { Config } from "./config.ts";

type Context = ConnectorContext<Config, Redis>;

const WAS_READ = sessionKey("redis list was read");

/** Reads a list from its head. */
export const listSource = pollSource<Config, Redis, Buffer>({
  capabilities: ({ delete_acked }) => ({
    redelivery: delete_acked ? "durable" : "in-process",
    orderedCommit: false,
    bounded: true,
    advances: delete_acked,
  }),
  hints: () => ({ durableSetting: "delete_acked: true" }),
  readOnly: true,
  toMessage: (element) => new Message(element),
  async open(context) {
    const { client, config, target } = context;
    await requireList(context, config.list!);
    if (!config.delete_acked || context.readOnly) return openSnapshot(context);
    const poller = openQueue(context);
    if (!context.endsAtBacklog) return poller;
    const length = await client.llen(config.list!);
    if (length === 0) context.log.warn(`${target} is empty or does not exist`);
    return { ...poller, backlogEnd: length };
  },
});

/** One command reads the whole list, because its indexes shift when another client pushes or pops. */
async function openSnapshot({ client, config, draining, readOnly, session, target }: Context): Promise<Poller<Buffer>> {
  if (!draining && !readOnly) {
    const hint = "set exit_on_empty: true to read it once, or delete_acked: true to take its elements as they arrive";
    throw errors.INVALID_CONFIG({ target, reason: "a list has no position from which to follow it" }, { hint });
  }
  if (!session.has(WAS_READ) && (await client.llen(config.list!)) === 0)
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
      return elements;
    },
  };
}

/** An element stays in the list until its ack removes it by value, so the next read waits for the acks of the previous one. */
function openQueue({ client, config, clock }: Context): Poller<Buffer> {
  const list = config.list!;
  const acked = new Notifier(clock);
  let unacked = 0;
  return {
    async poll(max, signal) {
      await acked.until(() => unacked === 0, signal);
      if (signal.aborted) return [];
      const elements = await client.lrangeBuffer(list, 0, max - 1);
      unacked += elements.length;
      return elements;
    },
    async ack(elements) {
      const pipeline = client.pipeline();
      for (const element of elements) pipeline.lrem(list, 1, element);
      for (const [error] of (await pipeline.exec())!) if (error) throw error;
      unacked -= elements.length;
      acked.notify();
    },
    isBlocked: () => unacked > 0,
  };
}

/** Appends each payload to a list. */
export const listSink = batchSink<Config, Redis, { readonly list: string; readonly element: Buffer }>({
  capabilities: () => ({ confirms: true }),
  async open(context) {
    const lists = new Destination(context.config.list!, context, (name) => (name === "" ? "it is empty" : undefined));
    if (lists.constant !== undefined) await requireList(context, lists.constant);
    const omitted = new OmittedMetadata(context);
    return {
      limits: { messages: 1024 },
      groupBy: ({ list }) => list,
      toRecord(batch, index) {
        omitted.reportAll(batch.metadata(index), "a list has only payloads");
        return { list: lists.resolve(batch, index), element: asBuffer(batch.payload(index)) };
      },
      write: async (records) =>
        void (await context.client.rpush(records[0]!.list, ...records.map(({ element }) => element))),
    };
  },
});

async function requireList({ client, target }: Context, list: string): Promise<void> {
  await client.llen(list).catch((error: Error) => {
    if (!error.message.startsWith("WRONGTYPE")) throw error;
    throw errors.INVALID_CONFIG(
      { target, reason: "the key is not a list" },
      { hint: "for a stream, write stream=NAME" },
    );
  });
}
