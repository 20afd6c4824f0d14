import type {} from "@mqb/core/unstable";
import { batchSink, errors } from "@mqb/sdk";
import type { ServerConnection } from "./client.ts";
import type { WebSocketSettings } from "./config.ts";
import { type Frame, toFrame } from "./convert.ts";
import { Heartbeat, movedBytes } from "./heartbeat.ts";

/** Bounds the data that one batch queues on the socket. */
const MAX_WRITE_BYTES = 4 * 1024 * 1024;

/** Sends each message as one frame. A write completes when the operating system has it: WebSocket has no acks. */
export const sink = batchSink<WebSocketSettings, ServerConnection, Frame>({
  // A client masks each payload into a new buffer.
  capabilities: () => ({ ordered: false, unsafeBufferReuse: true }),
  open({ client: { socket, stream, fail }, config, clock, log, route, target }) {
    let ignored = 0;
    const server = {
      heard: true,
      unread: false,
      get moved() {
        return movedBytes(stream);
      },
      ping: () => socket.ping(),
      lost() {
        fail(errors.CONNECTION_LOST({ target, reason: "the server does not answer pings" }));
        socket.terminate();
      },
    };
    const heartbeat = new Heartbeat(clock, config.ping_interval_ms);
    heartbeat.add(server);
    for (const event of ["ping", "pong", "message"]) socket.on(event, () => (server.heard = true));
    socket.on("close", () => heartbeat.remove(server));
    socket.on("message", () => {
      if (ignored++ === 0) log.warn(`${target} sends messages, which a websocket output ignores`, { route });
    });
    return {
      limits: { bytes: MAX_WRITE_BYTES },
      toRecord: (batch, index) => toFrame(batch.payload(index), batch.metadata(index)),
      write: (frames) =>
        new Promise<void>((resolve) => {
          // After a failure the socket's close event fails the write, with the server's close code.
          const written = (error?: Error): void => {
            if (error || stream.destroyed) return;
            // A server that reads is alive, even if its pongs are delayed.
            server.heard = true;
            resolve();
          };
          stream.cork();
          for (const [i, frame] of frames.entries())
            socket.send(...frame, i === frames.length - 1 ? written : undefined);
          stream.uncork();
        }),
      details: () => ({ mode: "client", unsent_bytes: socket.bufferedAmount, ...(ignored > 0 && { ignored }) }),
      close: () => heartbeat.remove(server),
    };
  },
});
