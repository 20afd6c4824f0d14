import type {} from "@mqb/core/unstable";
import { batchSink } from "@mqb/sdk";
import type { WebSocketSettings } from "./config.ts";
import { type Frame, toFrame } from "./convert.ts";
import type { Peer } from "./peer.ts";

/** Bounds the data that one batch queues on the socket. */
const MAX_WRITE_BYTES = 4 * 1024 * 1024;

/** Sends each message as one frame. A write completes when the operating system has it: WebSocket has no acks. */
export const sink = batchSink<WebSocketSettings, Peer, Frame>({
  // A client masks each payload into a new buffer.
  capabilities: () => ({ ordered: false, unsafeBufferReuse: true }),
  open({ client: server, log, route, target }) {
    const { socket, stream } = server;
    let ignored = 0;
    socket.on("message", () => {
      if (ignored++ === 0) log.warn(`${target} sends messages, which a websocket output ignores`, { route });
    });
    // The sink must read to receive pongs and the close frame.
    server.setPaused(false);
    return {
      limits: { bytes: MAX_WRITE_BYTES },
      toRecord: (batch, index) => toFrame(batch.payload(index), batch.metadata(index)),
      write: (frames) =>
        new Promise<void>((resolve) => {
          // After a failure the socket's close event fails the write, with the server's close code.
          const written = (error?: Error): void => {
            if (error || stream.destroyed) return;
            // A server that reads is alive, even if its pongs are delayed.
            server.active = true;
            resolve();
          };
          stream.cork();
          for (const [i, frame] of frames.entries())
            socket.send(...frame, i === frames.length - 1 ? written : undefined);
          stream.uncork();
        }),
      details: () => ({ mode: "client", unsent_bytes: socket.bufferedAmount, ...(ignored > 0 && { ignored }) }),
    };
  },
});
