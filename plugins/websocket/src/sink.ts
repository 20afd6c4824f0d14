import { batchSink, isRestorationKey, OmittedMetadata } from "@mqb/sdk";
import type { WebSocketSettings } from "./config.ts";
import { type Frame, TEXT, toFrame, toPreamble } from "./convert.ts";
import type { Peer } from "./peer.ts";

/** Bounds the data that one batch queues on the socket. */
const MAX_WRITE_BYTES = 4 * 1024 * 1024;

interface Outgoing {
  readonly frame: Frame;
  /** Set on a link to another mqb process. */
  readonly preamble: Buffer | undefined;
}

/** Sends each message as one frame. A write completes when the operating system has it: WebSocket has no acks. */
export const sink = batchSink<WebSocketSettings, Peer, Outgoing>({
  // A client masks each payload into a new buffer.
  capabilities: () => ({ ordered: false, unsafeBufferReuse: true }),
  open({ client: server, log, target }) {
    const { socket, stream } = server;
    const omitted = new OmittedMetadata({ log });
    let ignored = 0;
    socket.on("message", () => {
      if (ignored++ === 0) log.warn(`${target} sends messages, which a WebSocket target ignores`);
    });
    // The sink must read to receive pongs and the close frame.
    server.setPaused(false);
    return {
      limits: { bytes: MAX_WRITE_BYTES },
      toRecord(batch, index) {
        const metadata = batch.metadata(index);
        const restoration = server.isLink ? undefined : [...metadata.keys()].find(isRestorationKey);
        if (restoration) omitted.report(restoration, "only a websocket input with trust_metadata receives it");
        const preamble = server.isLink ? toPreamble(batch.id(index), metadata) : undefined;
        return { frame: toFrame(batch.payload(index), metadata), preamble };
      },
      write: (records) =>
        new Promise<void>((resolve) => {
          // After a failure the socket's close event fails the write, with the server's close code.
          const written = (error?: Error): void => {
            if (error || stream.destroyed) return;
            // A server that reads is alive, even if its pongs are delayed.
            server.active = true;
            resolve();
          };
          stream.cork();
          for (const [i, { frame, preamble }] of records.entries()) {
            if (preamble) socket.send(preamble, TEXT);
            socket.send(...frame, i === records.length - 1 ? written : undefined);
          }
          stream.uncork();
        }),
      details: () => ({ mode: "client", unsent_bytes: socket.bufferedAmount, ...(ignored > 0 && { ignored }) }),
    };
  },
});
