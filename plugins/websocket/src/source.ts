import {
  type Consumer,
  errors,
  type InputCapabilities,
  Message,
  type OpenContext,
  pushSource,
  wrapConsumer,
} from "@mqb/sdk";
import { acquireClient, type EndpointSide } from "@mqb/sdk/unstable";
import { isClientSource, serverUrl } from "./address.ts";
import { NORMAL_CLOSURE, serverClient } from "./client.ts";
import type { WebSocketSettings } from "./config.ts";
import { frameMetadata, MAX_BUFFERED_BYTES, type Received, toMessage } from "./convert.ts";
import { listenerClient, serveClients } from "./listener.ts";
import type { Peer } from "./peer.ts";

/** WebSocket has no acks, so a message is redelivered only while the process runs. */
const capabilities = (config: WebSocketSettings): Partial<InputCapabilities> => ({
  redelivery: "in-process",
  orderedCommit: false,
  order: "kept",
  replies: true,
  orderedReplies: true,
  listener: !isClientSource(config),
  untrusted: !isClientSource(config) && !config.trust_metadata,
});

const clientSource = pushSource<WebSocketSettings, Peer, Received>({
  capabilities,
  toMessage,
  async subscribe({ client: peer, config, drain, target }, inbox) {
    const { socket } = peer;
    const metadata = frameMetadata([
      ["ws_path", new URL(config.url).pathname],
      ["ws_peer_addr", serverUrl(config.url).host],
    ]);
    let undeliveredReplies = 0;
    socket.on("message", (data: Buffer, binary) => inbox.push({ peer, message: new Message(data, metadata(binary)) }));
    // Runs before the client's listener, which reports every close as a lost connection.
    socket.prependListener("close", (code: number) => {
      if (drain && code === NORMAL_CLOSURE) inbox.fail(errors.FINISHED({ target }));
    });
    if (config.first_message != null) socket.send(config.first_message);
    peer.setPaused(false);
    return {
      capacity: config.routed_queue_capacity,
      flow: {
        maxMessages: config.routed_queue_capacity,
        maxBytes: MAX_BUFFERED_BYTES,
        pause: () => peer.setPaused(true),
        resume: () => peer.setPaused(false),
      },
      isRequest: () => true,
      reply(received, message) {
        if (!received.peer.reply(message)) undeliveredReplies += 1;
      },
      details: () => ({ mode: "client", ...(undeliveredReplies > 0 && { undelivered_replies: undeliveredReplies }) }),
    };
  },
});

const serverSource = pushSource({ capabilities, toMessage, subscribe: serveClients });

/** Receives messages from the clients of a listener, or from a server. */
export const input: EndpointSide<WebSocketSettings, InputCapabilities, Consumer> = {
  capabilities,
  hints: (config) => (isClientSource(config) ? {} : { scaling: "shared" }),
  async open(config, context) {
    const consumer = isClientSource(config)
      ? await clientSource.open(config, context, () => acquireClient(serverClient, config, context))
      : await serverSource.open(config, context, () => acquireClient(listenerClient(context), config, context));
    return config.execution_mode === "direct_only" ? warnWithoutReplies(consumer, context) : consumer;
  },
};

function warnWithoutReplies(inner: Consumer, { log }: OpenContext): Consumer {
  let warned = false;
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const { batch, commit, commitPart } = await inner.receive(max, signal);
      return {
        batch,
        commitPart,
        commit(dispositions) {
          if (!warned && batch.length > 0 && (dispositions?.some(({ type }) => type === "ack") ?? true)) {
            warned = true;
            log.warn("with `execution_mode: direct_only` clients expect replies, but the target gives none");
          }
          return commit(dispositions);
        },
      };
    },
  });
}
