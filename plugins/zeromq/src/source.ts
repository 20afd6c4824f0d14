import { errors, type ConnectorContext, type Message, pollSource } from "@mqb/sdk";
import type { Pull, Router, Subscriber } from "zeromq";
import { attach, type Client, destroy, wouldBlock } from "./client.ts";
import { type Config, socketTypeOf, trustsPeers } from "./config.ts";
import { fromFrames, toJsonArray } from "./convert.ts";

const MAX_POLL_BYTES = 16 * 1024 * 1024;
/** Bounds how long closing waits for a pending receive. */
const RECEIVE_TIMEOUT_MS = 100;
const REPLY_LINGER_MS = 1000;

/** A request is answered when all of its messages are acked. */
interface Request {
  /** The routing frames, including the empty delimiter. */
  readonly envelope: readonly Buffer[];
  readonly items: Item[];
  unacked: number;
}

interface Item {
  readonly message: Message;
  readonly request?: Request;
  reply?: Message;
}

export const source = pollSource<Config, Client, Item>({
  readOnly: "a received message is never delivered again",
  capabilities: (config) => ({
    redelivery: "in-process",
    orderedCommit: false,
    order: config.socket_type === "sub" ? "kept" : "single-reader",
    originKeys: ["mqb.src.zeromq_topic"],
    metadataKeys: ["*", "mqb.src.zeromq_extra_frames"],
    replies: config.socket_type === "rep",
    untrusted: !trustsPeers(config),
  }),
  hints: ({ socket_type }) => (socket_type === "sub" ? {} : { scaling: "shared" }),
  toMessage: ({ message }) => message,
  async open(context) {
    const { client, config, log, target } = context;
    const socket = createSocket(context);
    await attach(socket, config);
    const router = socket instanceof client.Router ? socket : undefined;

    let warned = false;
    const warnOnce = (): void => {
      const problem = `a message from ${target} has frames that are not part of the ${config.format} format`;
      if (!warned)
        log.warn(`${problem}; they are only in mqb.src.zeromq_extra_frames. Use format: raw to forward them`);
      warned = true;
    };
    const decode = (frames: Buffer[]) =>
      fromFrames(frames, config.format, config.socket_type === "sub", warnOnce, trustsPeers(config));

    // A socket allows only one pending send.
    let sending = Promise.resolve();
    const respond = ({ envelope, items }: Request): Promise<void> => {
      const replies = toJsonArray(items.flatMap(({ reply }) => reply ?? []));
      return (sending = sending.then(() => router!.send([...envelope, replies])));
    };
    const readRequest = async (frames: Buffer[]): Promise<Item[]> => {
      const delimiter = frames.findIndex((frame) => frame.length === 0);
      const envelope = frames.splice(0, Math.max(delimiter + 1, 1));
      const messages = frames.length > 0 ? decode(frames) : [];
      const request: Request = { envelope, items: [], unacked: messages.length };
      for (const message of messages) request.items.push({ message, request });
      if (messages.length === 0) await respond(request);
      return request.items;
    };

    return {
      intervalMs: 0,
      async poll(max) {
        const items: Item[] = [];
        let bytes = 0;
        let remaining = max;
        try {
          do {
            const frames = await socket.receive();
            for (const frame of frames) bytes += frame.length;
            if (router) for (const item of await readRequest(frames)) items.push(item);
            else for (const message of decode(frames)) items.push({ message });
          } while (--remaining > 0 && items.length < max && bytes < MAX_POLL_BYTES && socket.readable);
        } catch (error) {
          if (!wouldBlock(error) && items.length === 0) throw error;
        }
        return items;
      },
      ...(router && {
        isRequest: () => true,
        reply: (item, message) => void (item.reply = message.detach()),
        async ack(items) {
          for (const { request } of items) if (--request!.unacked === 0) await respond(request!);
        },
      }),
      capacity: config.internal_buffer_size,
      close() {
        // Their number is unknown: counting them would take further messages from the sender.
        if (socket instanceof client.Pull && socket.readable) {
          const reason = "ZeroMQ discards the unread messages of a socket that closes";
          context.reportDropped("(unknown)", errors.MESSAGES_LOST({ target, reason }));
        }
        return destroy(socket);
      },
    };
  },
});

function createSocket({ client, config }: ConnectorContext<Config, Client>): Pull | Subscriber | Router {
  const options = { receiveHighWaterMark: config.internal_buffer_size, receiveTimeout: RECEIVE_TIMEOUT_MS, linger: 0 };
  const type = socketTypeOf(config, "input");
  if (type === "pull") return new client.Pull(options);
  // To its peers a ROUTER socket acts like REP, but it can have many requests in flight.
  if (type === "rep") return new client.Router({ ...options, linger: REPLY_LINGER_MS });
  const subscriber = new client.Subscriber(options);
  subscriber.subscribe(config.topic ?? "");
  return subscriber;
}
